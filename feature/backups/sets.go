package backups

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

const kmsName = string(datadir.KindKMS)

// partStatus is the status of one process's backups in one destination.
type partStatus struct {
	service string
	regular.Status
}

// isFinishing reports whether an attempt has uploaded its backup, and is busy with the steps after that.
func (p partStatus) isFinishing() bool { return !p.Running.IsZero() && p.Stored.After(p.Running) }

// partStatuses has the appliance's status first.
type partStatuses []partStatus

func pickLater(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// findStart returns the time after which the services belong to the current set. A failed backup of
// the appliance begins a set too.
func (parts partStatuses) findStart() time.Time { return pickLater(parts[0].Tried, parts[0].Stored) }

// assignTurns returns the turn of each process. The KMS has no After while it waits for the others.
func (parts partStatuses) assignTurns(now time.Time) map[string]turn {
	start := parts.findStart()
	last, waiting := start, false
	var retain time.Time
	for _, p := range parts[1:] {
		if p.service == kmsName {
			retain = p.Made // while the KMS fails, only the backups before its last one can be restored with it
			continue
		}
		if stored := pickLater(p.Made, p.Stored); stored.Before(now.Add(partWait)) { // not one that a wrong clock has dated
			last = pickLater(last, stored)
		}
		waiting = waiting || !p.Tried.After(start) && (!p.Running.After(start) || !p.isFinishing())
	}
	if waiting && now.Sub(start) < partWait {
		last = time.Time{}
	}
	assigned := map[string]turn{supervisor.Core: {Retain: retain}}
	for _, p := range parts[1:] {
		if assigned[p.service] = (turn{After: start, Retain: retain}); p.service == kmsName {
			assigned[p.service] = turn{After: last}
		}
	}
	return assigned
}

// describeSet returns the current set, with the KMS last.
func (parts partStatuses) describeSet(to string, clustered bool, now time.Time) adminops.BackupSet {
	set := adminops.BackupSet{CreatedAt: parts.findStart(), Destination: to, State: adminops.BackupComplete}
	assigned := parts.assignTurns(now)
	if clustered { // the KMS may follow another node, which does not see this one's connectors
		shared := slices.DeleteFunc(slices.Clone(parts), func(p partStatus) bool {
			return p.service != supervisor.Core && p.service != kmsName && p.service != string(datadir.KindIdentity)
		})
		assigned[kmsName] = shared.assignTurns(now)[kmsName]
	}
	for i, p := range parts {
		part, after := adminops.BackupPart{Service: p.service, State: adminops.BackupRunning}, assigned[p.service].After
		switch attempted := i == 0 || !after.IsZero() && p.Tried.After(after); {
		case i == 0 && p.isFinishing(), i > 0 && !attempted && p.Running.After(pickLater(set.CreatedAt, after)):
		case !attempted && now.Sub(pickLater(set.CreatedAt, after)) < setWait:
		case !attempted:
			part.State = adminops.BackupIncomplete
		case p.Why != "" || p.Doubt != "":
			part.State, part.Error = adminops.BackupIncomplete, cmp.Or(p.Why, p.Doubt)
		default:
			part.State, part.File, part.Bytes = adminops.BackupComplete, p.File, p.Bytes
		}
		if set.State != adminops.BackupRunning && part.State != adminops.BackupComplete {
			set.State = part.State
		}
		set.Parts = append(set.Parts, part)
	}
	set.Parts = moveToEnd(set.Parts, func(p adminops.BackupPart) bool { return p.Service == kmsName })
	return set
}

// moveToEnd moves the first matching element, if there is one.
func moveToEnd[T any](list []T, matches func(T) bool) []T {
	if i := slices.IndexFunc(list, matches); i >= 0 {
		return slices.Concat(list[:i], list[i+1:], list[i:i+1])
	}
	return list
}

// recordSet updates the newest set of a destination in the history, or adds a later one.
func recordSet(history []adminops.BackupSet, set adminops.BackupSet) []adminops.BackupSet {
	switch i := slices.IndexFunc(history, func(s adminops.BackupSet) bool { return s.Destination == set.Destination }); {
	case set.CreatedAt.IsZero():
		return history
	case i >= 0 && history[i].CreatedAt.Equal(set.CreatedAt):
		history[i] = set
		return history
	case i >= 0 && history[i].State == adminops.BackupRunning: // its remaining parts join the new set
		history = slices.Delete(history, i, i+1)
	}
	return slices.Insert(history[:min(len(history), maxListedSets-1)], 0, set)
}

func isSameSet(a, b adminops.BackupSet) bool {
	return a.CreatedAt.Equal(b.CreatedAt) && a.Destination == b.Destination && slices.Equal(a.Parts, b.Parts)
}

func locateHistory(dataDir string) string {
	return filepath.Join(datadir.BackupState(dataDir), "sets.json")
}

// ListSets returns the recent sets that this node has observed and that have not expired, newest first.
func (n Node) ListSets() (sets []adminops.BackupSet) {
	text, err := os.ReadFile(locateHistory(n.Core.Dir))
	if err != nil || json.Unmarshal(text, &sets) != nil {
		return nil
	}
	schedule := ScheduleOf(n.Config.Backup)
	return slices.DeleteFunc(sets, func(s adminops.BackupSet) bool {
		return !slices.Contains(schedule.To, s.Destination) || time.Since(s.CreatedAt) > schedule.Keep
	})
}
