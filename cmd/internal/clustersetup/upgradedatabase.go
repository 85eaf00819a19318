package clustersetup

import (
	"context"

	"github.com/sotto-edge/sotto/internal/system/run"
)

type upgradeDatabase struct{}

// Run upgrades the built-in database.
func (upgradeDatabase) Run(p Program) error {
	ctx, stop := run.UntilSignal(context.Background())
	defer stop()
	return p.Node.UpgradeDatabase(ctx)
}
