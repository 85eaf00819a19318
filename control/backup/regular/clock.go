package regular

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/storage/retention"
)

// advanceClock updates the time by which backups expire. If none is stored, it leaves that to the first
// pruning, which has a listing of the destination. The reading must have its monotonic part.
func (k *Keeper) advanceClock(reading time.Time) {
	if k.clock == nil {
		k.clock = retention.NewClock(reading, k.log)
	}
	state := &k.status.Clock
	file := stateFile(k.cfg.Dir, k.cfg.Where, "clock") // where releases up to 1.2 store the state
	if text, err := os.ReadFile(file); err == nil {
		if state.Time.IsZero() && json.Unmarshal(text, state) != nil {
			*state = retention.State{}
		}
		_ = os.Remove(file) // the status takes precedence over a file that stays
	}
	if !state.Time.IsZero() {
		*state = k.clock.Advance(*state, reading)
		state.Time, state.Jump = state.Time.UTC(), state.Jump.UTC() // statuses are compared with ==
	}
}

// inferRetentionTime returns the retention time for a machine that has stored none, as after a restore. If
// the series of backups has a gap that ended within the probation, the clock may have jumped there, and
// the result is the time of the last backup before the gap.
func (k *Keeper) inferRetentionTime(names []backup.Name, now time.Time) time.Time {
	slices.SortFunc(names, func(a, b backup.Name) int { return b.Made.Compare(a.Made) })
	later := now
	for _, n := range names {
		switch {
		case n.Made.After(now):
		case now.Sub(later) >= retention.Probation:
			return now
		case later.Sub(n.Made) > k.cfg.Every+retention.Tolerance:
			return n.Made
		default:
			later = n.Made
		}
	}
	return now
}

// recordFutureBackups describes the backups that are dated far ahead in the status, and logs each change.
func (k *Keeper) recordFutureBackups(names []backup.Name, now time.Time) {
	names = slices.DeleteFunc(names, func(n backup.Name) bool { return n.Made.Sub(now) <= retention.Tolerance })
	if len(names) == 0 {
		k.status.Future = ""
		return
	}
	first := slices.MinFunc(names, func(a, b backup.Name) int { return a.Made.Compare(b.Made) })
	found := fmt.Sprintf("backups from %s on (%d in all) are dated in the future, so they do not expire", first.String(), len(names))
	if found != k.status.Future {
		k.log.Warn("backups dated in the future do not expire, and keep the copies of deleted files and recordings", "count", len(names),
			"first", first.String(), "hint", "if the clock is correct now, delete these backups by hand")
	}
	k.status.Future = found
}
