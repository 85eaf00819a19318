//go:build linux

package patronitest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// poolerConfig has the timeouts of docs/operate/storage.md#postgresql.
const poolerConfig = `[databases]
* = host=%s user=postgres
[pgbouncer]
listen_addr = %s
listen_port = %d
unix_socket_dir =
auth_type = any
pool_mode = transaction
max_client_conn = 1000
log_connections = 0
log_disconnections = 0
tcp_keepidle = 5
tcp_keepintvl = 2
tcp_keepcnt = 3
tcp_user_timeout = 60000
`

// StartPoolers runs a PgBouncer for each server on a machine. The result makes a URL of the cluster
// lead through them.
func (c *Cluster) StartPoolers(m *lab.Machine) *strings.Replacer {
	var addresses []string
	for i, server := range c.Servers {
		port := 6432 + i
		file := filepath.Join(c.dir, fmt.Sprint(port, ".ini"))
		must.Succeed(c.t, os.WriteFile(file, fmt.Appendf(nil, poolerConfig, server.Addr, m.Addr, port), 0o644))
		process := c.startProgram(m, suite.RequireTool(c.t, "pgbouncer"), file)
		c.t.Cleanup(process.Kill)
		process.AwaitOutput(c.t, "process up")
		addresses = append(addresses, fmt.Sprintf("%s:%d", m.Addr, port))
	}
	return strings.NewReplacer(joinAddresses("%s", c.Servers), strings.Join(addresses, ","))
}
