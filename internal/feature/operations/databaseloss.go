package operations

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/control/health"
	"github.com/sotto-edge/sotto/internal/datadir"
)

// DatabaseMarkers detects the loss of the appliance's SQLite database, by two empty files in its
// data directory. The seed cannot serve as a marker: it also exists where there never was a database.
type DatabaseMarkers struct {
	Store   config.Store
	DataDir string
}

// The names do not match core.db*, so that the markers outlive a deletion by that pattern.
func (m DatabaseMarkers) getCreatedFile() string { return filepath.Join(m.DataDir, "database-created") }

func (m DatabaseMarkers) getLostFile() string { return filepath.Join(m.DataDir, "database-lost") }

func (m DatabaseMarkers) getRestoredFile() string {
	return filepath.Join(m.DataDir, "database-restored")
}

// RecordLoss records a missing database. Call it before an empty one is created in its place.
func (m DatabaseMarkers) RecordLoss() error {
	if !m.isMissing() {
		return nil
	}
	return atomicfile.Put(m.getLostFile(), nil, 0o600)
}

// RecordOpen records whether the database that has been opened is an SQLite file.
func (m DatabaseMarkers) RecordOpen() error {
	switch {
	case m.Store.Database != "":
		return removeIfPresent(m.getCreatedFile())
	case exists(m.getCreatedFile()):
		return nil
	}
	return atomicfile.Put(m.getCreatedFile(), nil, 0o600)
}

// IsLost reports whether a recorded loss has been neither repaired nor acknowledged.
func (m DatabaseMarkers) IsLost() bool { return exists(m.getLostFile()) }

// RecordRestore ends the fault of a loss, and makes the next FinishRestore act.
func (m DatabaseMarkers) RecordRestore() error {
	return errors.Join(atomicfile.Put(m.getRestoredFile(), nil, 0o600), removeIfPresent(m.getLostFile()))
}

// FinishRestore calls repair at the first start after a restore, and again if that is interrupted.
func (m DatabaseMarkers) FinishRestore(repair func() error) error {
	if !exists(m.getRestoredFile()) {
		return nil
	}
	if err := repair(); err != nil {
		return err
	}
	return os.Remove(m.getRestoredFile())
}

func (m DatabaseMarkers) isMissing() bool {
	if m.Store.Database != "" || !exists(m.getCreatedFile()) {
		return false
	}
	info, err := os.Stat(datadir.CoreDatabase(m.DataDir))
	return errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0
}

// checkLoss returns the fault of a lost database, or nil.
func (m DatabaseMarkers) checkLoss() *health.Fault {
	const restore = "stop the appliance and run `sotto restore --force`"
	fault := &health.Fault{Kind: health.DatabaseLost, Subject: "database"}
	switch file := datadir.CoreDatabase(m.DataDir); {
	case m.IsLost():
		fault.Found = file + " was lost and replaced by an empty database, whose scheduled backups are suspended"
		fault.Remedy = restore + ", or accept the loss by deleting " + m.getLostFile()
	case m.isMissing():
		fault.Found, fault.Remedy = file+" is missing or empty, so the next start creates an empty database", restore
	default:
		return nil
	}
	return fault
}

func exists(file string) bool {
	_, err := os.Lstat(file)
	return err == nil
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
