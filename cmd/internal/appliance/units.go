package appliance

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/sotto-edge/sotto/cmd/internal/units"
	"github.com/sotto-edge/sotto/internal/datadir"
	"github.com/sotto-edge/sotto/internal/sdnotify"
)

// announceToUnits tells separated services about this process: at once, before systemd starts them,
// or in an upgrade when the children would restart.
func (a *appliance) announceToUnits() error {
	if !datadir.IsSeparated(a.dir) {
		return nil
	}
	a.log.Info("services run in their own systemd units", "directory", datadir.SeparatedRoot(a.dir))
	if a.opts.Process.Predecessor() == nil {
		return a.writeWhenPossible(func() error { return units.Announce(a.dir, a.role) })
	}
	a.exclusive.Go("units", func(ctx context.Context) error {
		if err := units.Announce(a.dir, a.role); err != nil {
			a.log.Error("the services were not restarted", "err", err)
		}
		<-ctx.Done()
		return nil
	})
	return nil
}

// notifyReady reports to systemd that this process serves. It never reports that one stops: after
// an upgrade the unit's main process stops serving and stays as the supervisor.
func notifyReady(version string, log *slog.Logger) {
	if err := sdnotify.Ready(fmt.Sprintf("Sotto %s is serving", version)); err != nil {
		log.Error("cannot notify systemd", "err", err)
	}
}
