package lab

import (
	"errors"
	"net/netip"
	"net/url"

	"github.com/sotto-edge/sotto/test/lab/pgserver"
)

// CutSite cuts the given nodes off from the others and from the database. Clients still reach them.
func (l *Lab) CutSite(site ...*Node) error {
	database, err := url.Parse(l.Database.URL())
	if err != nil {
		return err
	}
	return errors.Join(l.Partition(site...), forEachNode(site, func(n *Node) error {
		return n.Filter("-A INPUT -p tcp --sport "+database.Port()+" -j DROP", "-A OUTPUT -p tcp --dport "+database.Port()+" -j DROP")
	}))
}

// DatabaseHost is one server of Config.Standby, for a test that changes their roles itself.
type DatabaseHost struct {
	*pgserver.Server
	Addr netip.Addr
}

// ListHosts returns the servers of Config.Standby. Do not combine it with Promote.
func (d *Database) ListHosts() (primary, standby DatabaseHost) {
	return DatabaseHost{d.server, d.Primary.Addr}, DatabaseHost{d.standby, d.lab.host}
}

// Start starts the server again.
func (h DatabaseHost) Start() error {
	return h.Server.Start("listen_addresses="+h.Addr.String(), maxConnections)
}
