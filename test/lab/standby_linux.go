package lab

import (
	"context"
	"net/netip"
)

// primaryMachine is the number of the database's machine, beyond those of the nodes.
const primaryMachine = 200

// addPrimaryMachine moves the server that is yet to be created to a machine of its own. Its standby
// takes the address on the lab's host.
func (d *Database) addPrimaryMachine() error {
	if d.lab.network == nil {
		return errNeedsNamespaces
	}
	machine, err := d.lab.network.addMachine(primaryMachine)
	if err == nil {
		d.Primary, d.addr = &machine, netip.AddrPortFrom(machine.Addr, d.addr.Port())
		d.hosts = d.addr.String() + "," + d.hosts
	}
	return err
}

func (d *Database) createStandby(ctx context.Context) (err error) {
	if d.standby, err = d.server.Standby("standby", maxConnections); err != nil {
		return err
	}
	if err := d.lab.reaper.addDirectory(d.standby.Dir); err != nil {
		return err
	}
	d.standby.Stop()
	d.standby.Port = d.server.Port
	if err := d.standby.Start("listen_addresses="+d.lab.host.String(), maxConnections); err != nil {
		return err
	}
	if _, err := d.Query(ctx, "ALTER SYSTEM SET synchronous_standby_names = 'standby'"); err != nil {
		return err
	}
	_, err = d.Query(ctx, "SELECT pg_reload_conf()")
	return err
}

// Promote makes the standby of Config.Standby the primary, to which the other methods then apply.
func (d *Database) Promote() error {
	d.server, d.standby = d.standby, d.server
	d.addr = netip.AddrPortFrom(d.lab.host, d.addr.Port())
	return d.server.Promote()
}
