package lab

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/lab/pgserver"
)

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
