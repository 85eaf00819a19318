package features

import (
	"context"

	"github.com/sotto-edge/sotto/cmd/internal/units"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// announceToUnits tells separated services about this process: at once, before systemd starts them,
// or in an upgrade when the children would restart.
func (a *installation) announceToUnits() error {
	if !datadir.IsSeparated(a.DataDir) {
		return nil
	}
	a.Log.Info("services run in their own systemd units", "directory", datadir.SeparatedRoot(a.DataDir))
	isSuccessor := a.IsSuccessor()
	if !isSuccessor {
		if err := a.WriteWhenPossible(func() error { return units.Announce(a.DataDir, a.role) }); err != nil {
			return err
		}
	}
	a.Exclusive.Go("units", func(ctx context.Context) error {
		if isSuccessor {
			if err := units.Announce(a.DataDir, a.role); err != nil {
				a.Log.Error("the services were not restarted", "err", err)
			}
		}
		units.FollowFence(ctx, a.DataDir, a.Log)
		return nil
	})
	return nil
}
