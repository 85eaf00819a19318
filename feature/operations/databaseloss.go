package operations

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/signaling"
)

const restoreRemedy = "stop the appliance and run `sotto restore --force --kit FILE`"

// DatabaseMarkers records the loss and the restore of the appliance's database, by empty files in its
// data directory.
type DatabaseMarkers struct {
	Store   config.Store
	DataDir string
}

func (m DatabaseMarkers) getLostFile() string { return filepath.Join(m.DataDir, "database-lost") }

func (m DatabaseMarkers) getRestoredFile() string {
	return filepath.Join(m.DataDir, "database-restored")
}

// OpenStore opens the appliance's database. It replaces a lost SQLite file, and records that. It refuses
// an emptied PostgreSQL database, whose replacement the other nodes would back up, and a new one beside
// an SQLite file, without whose rules the links of protected rooms would admit anyone.
func (m DatabaseMarkers) OpenStore(ctx context.Context, cfg store.Config, deferral *store.Deferral, repair func(*store.Tx) error) (*store.Store, error) {
	marker := lossmarker.Marker{Dir: m.DataDir, Store: cfg, SQLite: datadir.CoreDatabase(m.DataDir), Deferral: deferral}
	err := deferral.Do(ctx, marker.Check)
	if errors.Is(err, lossmarker.ErrLost) && !store.Remote(cfg.Database) {
		err = atomicfile.Put(m.getLostFile(), nil, 0o600)
	}
	if err != nil {
		return nil, err
	}
	return marker.OpenStore(ctx, repair)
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
	marker := lossmarker.Marker{Dir: m.DataDir, Store: store.Config{Database: datadir.CoreDatabase(m.DataDir)}}
	return m.Store.Database == "" && marker.IsFileLost()
}

// checkLoss returns the fault of an SQLite database that is lost or was left behind, or nil.
func (m DatabaseMarkers) checkLoss() *health.Fault {
	fault := &health.Fault{Kind: health.DatabaseLost, Subject: "database"}
	switch file := datadir.CoreDatabase(m.DataDir); {
	case m.IsLost():
		fault.Found = file + " was lost and replaced by an empty database, whose scheduled backups are suspended"
		fault.Remedy = restoreRemedy + ", or accept the loss by deleting " + m.getLostFile()
	case m.isMissing():
		fault.Found, fault.Remedy = file+" is missing or empty, so the next start creates an empty database", restoreRemedy
	case m.Store.Database != "" && datadir.HasOwnCoreDatabase(m.DataDir):
		fault.Found = file + " was never moved to PostgreSQL, so the links of its rooms work without their rules"
		fault.Remedy = "to use its data instead of PostgreSQL's, stop all nodes, give them an empty database and run `sotto migrate` here; " +
			"otherwise close or protect those rooms again, and delete the file"
	default:
		return nil
	}
	return fault
}

// checkPostgresLoss returns the fault of an emptied or replaced PostgreSQL database. It returns none for one
// that does not answer, which is another fault.
func (m DatabaseMarkers) checkPostgresLoss(ctx context.Context, running *store.Store) []health.Fault {
	ctx, cancel := context.WithTimeout(ctx, lossmarker.CheckInterval)
	defer cancel()
	marker := lossmarker.Marker{Dir: m.DataDir, Store: store.Config{Database: m.Store.Database, Domains: []*store.Domain{signaling.Domain}}}
	marker.Running = running
	err := marker.Check(ctx)
	if !errors.Is(err, lossmarker.ErrLost) {
		return nil
	}
	found := strings.TrimPrefix(err.Error(), lossmarker.ErrLost.Error()+": ")
	return []health.Fault{{Kind: health.DatabaseLost, Subject: "database", Found: found, Remedy: restoreRemedy}}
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
