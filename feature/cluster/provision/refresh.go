package provision

import (
	"context"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster/dbsetup"
)

// RefreshDatabase updates the settings of this member's server of the built-in database, if it has one.
func (n Node) RefreshDatabase(ctx context.Context) error {
	l, err := n.Load()
	if err != nil || !dbsetup.IsInstalled() || !l.isMember() {
		return err
	}
	machine := dbsetup.Machine{Out: n.Out}
	if machine.Addr, _, err = l.readRoster(); err != nil {
		return err
	}
	c, err := dbsetup.Load(ctx, machine.Addr)
	if err != nil {
		return err
	}
	return machine.Refresh(ctx, c)
}
