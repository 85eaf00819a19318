package backups

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
)

func (t Target) getLossMarker() lossmarker.Marker {
	return lossmarker.Marker{Dir: t.Dir, Store: t.Store}
}

// recordRestore marks a restored database, and makes a backup due at the next start.
func (t Target) recordRestore() (err error) {
	state := datadir.BackupState(t.Dir)
	outdated, _ := fs.Glob(os.DirFS(state), "*-status.json") // the pattern is valid
	if t.hasDatabase() {
		err = t.getLossMarker().RecordRestore(context.Background()) // the data is in place, so an interrupt must not skip this
		outdated = append(outdated, sharedIDMarker)                 // a backup of an SQLite database has the ID only as a file
	}
	for _, name := range outdated {
		err = errors.Join(err, os.RemoveAll(filepath.Join(state, name)))
	}
	if t.Markers != nil { // on PostgreSQL, the lease brings a status back, so a request is needed too
		err = errors.Join(err, t.Markers.RecordRestore(), supervisor.RequestBackups(t.Dir))
	}
	return err
}
