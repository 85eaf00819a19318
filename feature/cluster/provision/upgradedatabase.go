package provision

import (
	"context"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/feature/cluster/dbcluster"
	"github.com/sotto-edge/sotto/feature/cluster/dbcluster/dbsetup"
)

// UpgradeDatabase moves the built-in database, whose primary must be on this machine, to the newest
// installed PostgreSQL.
func (n Node) UpgradeDatabase(ctx context.Context) error {
	clearPostgresEnvironment()
	if err := n.requireUnit(ctx); err != nil {
		return err
	}
	l, err := n.Load()
	if err != nil {
		return err
	}
	if !l.isMember() || !dbcluster.IsConfigured(l.Config.Store.Database) {
		return errors.New("this server does not use a cluster's built-in database")
	}
	p := &machinePlan{machine: dbsetup.Machine{Out: n.Out}}
	p.adoptProtection(l)
	if p.machine.Addr, _, err = l.readRoster(); err != nil {
		return err
	}
	c, err := dbsetup.Load(ctx, p.machine.Addr)
	if err != nil {
		return err
	}
	switch upgraded, err := p.machine.Upgrade(ctx, c); {
	case err != nil:
		return err
	case upgraded:
		fmt.Fprintf(n.Out, "The primary is upgraded. Now run `%s setup cluster` on each other node. Writes wait for the first standby.\n", n.Edition)
	default:
		fmt.Fprintf(n.Out, "The database already runs PostgreSQL %d, and this machine has no later version. If a server has not followed, run `%s setup cluster` on it.\n", c.Version, n.Edition)
	}
	return nil
}
