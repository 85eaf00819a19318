package backups

import (
	"cmp"
	"context"
	"encoding/json"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

// maxFileRewinds bounds the file of locateRewinds.
const maxFileRewinds = 16

// locateRewinds returns the file with the rewinds of a part that has no database which records them.
func (t Target) locateRewinds() string {
	return filepath.Join(cmp.Or(t.stateDir, datadir.BackupState(t.Dir)), "rewinds.json")
}

func (t Target) hasEpochs() bool {
	return t.hasDatabase() && t.Running != nil && store.GetEpoch(t.Running) != 0
}

// listRewinds returns each time that the target's data went back without a restore.
func (t Target) listRewinds() (rewinds []outage.Rewind) {
	if t.hasEpochs() {
		return store.ListRewinds(t.Running)
	}
	text, _ := atomicfile.Read(t.locateRewinds(), maxStatusBytes) // absent without a rewind
	_ = json.Unmarshal(text, &rewinds)
	return rewinds
}

// recordPartRewind records that a part went back while the appliance's database did not, as when only the data
// directory returns beside PostgreSQL. The line stays, and the part's backups name the rewind.
func (t Target) recordPartRewind(ctx context.Context, line lineage.Line, r lineage.Rewind) (lineage.Line, error) {
	rewinds := t.listRewinds()
	if slices.ContainsFunc(rewinds, func(known outage.Rewind) bool {
		return known.KeptUntil.Before(r.Forgotten) && known.Noticed.After(r.Forgotten)
	}) {
		return line, nil // another destination has shown it
	}
	if own, _ := t.readLine(); t.recordings == "" && !own.From.Before(r.Forgotten) {
		return line, nil // the part alone was restored from the forgotten backup
	}
	if t.hasEpochs() {
		return line, store.RecordRewind(ctx, t.Running, r.From, r.FindEnd())
	}
	rewinds = append(rewinds, outage.Rewind{KeptUntil: r.From, Noticed: r.FindEnd()})
	return line, putJSON(t.locateRewinds(), rewinds[max(0, len(rewinds)-maxFileRewinds):], 0o600)
}
