package appliance

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/outbox"
	"github.com/sotto-edge/sotto/control/usage"
	"github.com/sotto-edge/sotto/feature/access"
	"github.com/sotto-edge/sotto/feature/cluster/dbwitness"
	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/operations/history"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/readonly"
	"github.com/sotto-edge/sotto/signaling"
)

const probeTimeout = 5 * time.Second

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

// UnreadableError is the result of [CheckData] for a database that is damaged or unavailable.
type UnreadableError struct{ error }

func (e UnreadableError) Unwrap() error { return e.error }

// CheckData returns an error if the data directory or the database has data of a feature that the program
// lacks. It changes neither.
func CheckData(ctx context.Context, e edition.Edition, cfg config.Config, dir string) error {
	if err := e.CheckDirectory(dir); err != nil {
		return err
	}
	return checkSchemas(ctx, e, cfg, dir)
}

func checkSchemas(ctx context.Context, e edition.Edition, cfg config.Config, dir string) error {
	if e == edition.Full || cfg.Cluster.WitnessOnly {
		return nil
	}
	name, database := "store.database", DescribeStore(cfg, dir, nil).Database
	if !store.Remote(database) {
		name = database
	}
	schemas, err := readonly.ListSchemas(ctx, database)
	if err != nil {
		return UnreadableError{fmt.Errorf("%s: %w", name, err)}
	}
	return e.CheckSchemas(name, schemas)
}

// ProbeData is CheckData for a tool. It does not wait long for the database, and reports no outage.
func ProbeData(ctx context.Context, e edition.Edition, cfg config.Config, dir string) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if err := CheckData(ctx, e, cfg, dir); ctx.Err() == nil {
		return err
	}
	return nil
}
