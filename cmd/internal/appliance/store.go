package appliance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/internal/control/edition"
	"github.com/sotto-edge/sotto/internal/control/outbox"
	"github.com/sotto-edge/sotto/internal/control/usage"
	"github.com/sotto-edge/sotto/internal/feature/access"
	"github.com/sotto-edge/sotto/internal/feature/cluster/dbwitness"
	"github.com/sotto-edge/sotto/internal/feature/cluster/directory"
	"github.com/sotto-edge/sotto/internal/feature/operations/history"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/signaling"
)

// DescribeStore describes the appliance's database, with the schemas of the core and those of features: the
// configured one, or SQLite in the data directory.
func DescribeStore(cfg config.Config, dir string, features []*store.Domain) store.Config {
	return store.Config{
		Database: cmp.Or(cfg.Store.Database, datadir.CoreDatabase(dir)),
		Domains: append([]*store.Domain{
			signaling.Domain, activity.Domain, history.Domain, directory.Domain, sharedstate.Domain, outbox.Domain,
			tokentable.Domain, usage.Domain, access.Domain, dbwitness.Domain,
		}, features...),
	}
}

// CheckData returns an error if the data directory or the database has data of a feature that the program
// lacks. It changes neither.
func CheckData(ctx context.Context, e edition.Edition, cfg config.Config, dir string) error {
	if err := e.CheckDirectory(dir); err != nil || e == edition.Full || cfg.Cluster.WitnessOnly {
		return err
	}
	name, inspected := "store.database", store.Config{Database: DescribeStore(cfg, dir, nil).Database, Connections: 1}
	if !store.Remote(inspected.Database) {
		name = inspected.Database
		if info, err := os.Stat(name); err != nil || info.Size() == 0 { // opening the store reports an error or a loss
			return nil
		}
	}
	db, err := store.Inspect(ctx, inspected)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	// A backup leaves empty schemas of version 0, which are not listed.
	versions, err := db.ReadNewerVersions(ctx)
	if err = errors.Join(err, db.Close()); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return e.CheckSchemas(name, slices.Collect(maps.Keys(versions)))
}
