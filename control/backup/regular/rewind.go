package regular

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/lineage"
)

const (
	// lateness is how long after its time a scheduled backup may begin without leaving a gap.
	lateness = time.Minute
	// anyLength makes gaps.split keep no earlier part.
	anyLength = time.Duration(math.MaxInt64)
)

// checkRewind reports backups of the present line that this machine has forgotten, as after its return
// from an image. Its next backup would otherwise supersede them.
func (k *Keeper) checkRewind(ctx context.Context, now time.Time) error {
	names := k.listForCheck(ctx)
	forgotten := k.findForgotten(ctx, names, now)
	if len(names) == 0 || ctx.Err() != nil { // the destination is not mounted, or some headers were not read
		return nil
	}
	list := k.loadGaps(names, now)
	others, away := parseDepartures(k.status.Departures).resolve(names)
	if len(forgotten) > 0 {
		rewind := describeRewind(slices.Concat(list, away), forgotten, now)
		line, err := k.cfg.RecordRewind(ctx, k.line, rewind)
		if err != nil {
			return fmt.Errorf("the destination has backups that this machine does not remember; record the rewind: %w", err)
		}
		k.log.Error("this machine went back in time, or has a clone: the destination has backups that it does not remember", "of", k.cfg.Of,
			"remembered", rewind.From, "newest", rewind.Forgotten, "their_line", lineage.FormatID(k.line.ID), "line", lineage.FormatID(line.ID))
		if line.ID == k.line.ID { // they would be found again
			for _, t := range forgotten {
				list = list.split(t, anyLength)
			}
		}
		k.line = line
	}
	k.status.Departures = others.format()
	k.recordAttempt(list, now) // before the upload, which may be stored although the attempt never ends
	k.tell("saving the backup status", k.status.write(k.cfg.Dir, k.cfg.Where))
	return nil
}

// isRewound reports whether a backup would begin a line now.
func (k *Keeper) isRewound(ctx context.Context, now time.Time) bool {
	return k.cfg.Follow == nil && !k.status.Checked.IsZero() && k.loadLine(ctx) == nil && len(k.findForgotten(ctx, k.listForCheck(ctx), now)) > 0
}

// listForCheck returns the destination's backups, oldest first. It returns none if the Keeper does not look
// for rewinds, or cannot list them.
func (k *Keeper) listForCheck(ctx context.Context) []backup.Name {
	if k.cfg.RecordRewind == nil {
		return nil
	}
	incremental, full, err := k.listBackups(ctx)
	if err != nil {
		return nil
	}
	return slices.SortedFunc(slices.Values(slices.Concat(incremental, full)), func(a, b backup.Name) int { return a.Made.Compare(b.Made) })
}

// findForgotten returns the times of the line's backups that lie in a gap, or in the time that their disk
// was away, whatever the clock says.
func (k *Keeper) findForgotten(ctx context.Context, names []backup.Name, now time.Time) (forgotten []time.Time) {
	list, index := k.loadGaps(names, now), lineage.NewIndex(k.cfg.Place)
	_, away := parseDepartures(k.status.Departures).resolve(names)
	for _, n := range names {
		if list.find(n.Made) < 0 && away.find(n.Made) < 0 {
			continue
		}
		if origin, known := index.FindOrigin(ctx, n); known && origin.Installation == k.installation && origin.ID == k.line.ID {
			forgotten = append(forgotten, n.Made)
		}
	}
	return forgotten
}

// loadGaps returns the stored gaps, less what another node or an earlier release has added to the status.
// Without any, the backups that are dated ahead count as this machine's, whose clock was then set back,
// unless they continue the ones that it remembers.
func (k *Keeper) loadGaps(names []backup.Name, now time.Time) gaps {
	if list := parseGaps(k.status.Gaps); len(list) > 0 {
		if slices.ContainsFunc(names, func(n backup.Name) bool { return n.Made.Equal(k.previous) }) {
			list = list.split(k.previous, 0) // an interrupted upload to a destination that was empty
		}
		return list.split(k.status.Made, anyLength).split(k.status.Checked, anyLength)
	}
	remembered := pickLater(k.status.Checked, k.status.Made)
	if remembered.IsZero() {
		remembered = now
	}
	list := gaps{{remembered.Unix(), endOfTime}}
	if slices.ContainsFunc(names, func(n backup.Name) bool { return n.Made.After(remembered) && n.Made.Sub(remembered) <= k.cfg.Full }) && !k.status.Made.IsZero() {
		return list
	}
	for _, n := range names {
		if n.Made.After(now) {
			list = list.split(n.Made, k.cfg.Every+lateness)
		}
	}
	return list
}

// findNewestAttempt returns the latest time of any attempt, which is ahead if the clock was set back.
func (k *Keeper) findNewestAttempt(now time.Time) time.Time {
	list := k.loadGaps(nil, now)
	return pickLater(time.Unix(list[len(list)-1].after, 0), k.status.getLastAttempt())
}

// recordAttempt keeps the gap before a backup if the machine may have returned from an image in it: the
// process has started, or a scheduled backup is missing.
func (k *Keeper) recordAttempt(list gaps, now time.Time) {
	if k.cfg.RecordRewind == nil {
		return
	}
	var usual time.Duration
	if k.attempted {
		usual = k.cfg.Every + lateness
	}
	k.status.Gaps, k.status.Checked, k.attempted = list.split(now, usual).format(), now, true
}

// describeRewind needs the sorted times of at least one forgotten backup.
func describeRewind(list gaps, forgotten []time.Time, now time.Time) lineage.Rewind {
	newest := forgotten[len(forgotten)-1]
	rewind := lineage.Rewind{From: time.Unix(list[list.find(forgotten[0])].after, 0).UTC(), Forgotten: newest, Noticed: now}
	if end := time.Unix(list[list.find(newest)].before, 0).UTC(); !end.After(now) {
		rewind.Resumed = end
	}
	return rewind
}

func pickLater(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
