package appliance

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/site"
	"github.com/sotto-edge/sotto/feature/operations"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/storage/store/pgconfig"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// deferDatabase returns nil unless the node has run before and its database is unreachable. An in-place
// upgrade needs the database, because it must be able to fail while the predecessor still serves.
func deferDatabase(ctx context.Context, opts Options, log *slog.Logger) *store.Deferral {
	if _, err := os.Lstat(datadir.Seed(opts.DataDir)); err != nil || opts.Config.Cluster.WitnessOnly || opts.Process.Predecessor() != nil {
		return nil
	}
	if fence, err := site.LoadFence(datadir.Cluster(opts.DataDir)); err == nil { // member.Open reports an error
		pgconfig.RaiseFence(fence) // the answer of a former primary does not count
	}
	return lossmarker.Marker{Dir: opts.DataDir, Store: store.Config{Database: opts.Config.Store.Database}}.Defer(ctx, log)
}

// runDeferredSteps completes the start in the background. That ends before anything closes.
func (a *Appliance) runDeferredSteps() {
	if a.Deferral != nil {
		steps := run.NewGroup(a.Group.Context())
		steps.Go("deferred start", a.Deferral.Run)
		a.Closers.Add(steps.Stop)
	}
}

// openCopies opens what the node keeps on its disk for a time without the database.
func (a *Appliance) openCopies() (err error) {
	key := a.Seed.Derive("local copies").Key()
	a.Copies, err = localcopy.Open(a.DataDir, key, time.Duration(a.Settings.Cluster.AutonomyHours)*time.Hour)
	if err == nil && store.Remote(a.Settings.Store.Database) {
		a.outageFiles, err = localcopy.OpenLasting(filepath.Join(a.DataDir, "outage"), key)
		a.Health.AddCheck(health.Interval, operations.NewCopyCheck(a.Copies, a.outageFiles))
	}
	return err
}
