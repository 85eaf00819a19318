package target

import (
	"context"
	"fmt"
	"net/netip"
	"syscall"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/test/lab"
)

// cluster is three Sotto nodes on one host. The first one owns all meetings and is measured; the
// others are its standbys.
type cluster struct {
	lab     *lab.Lab
	owner   *lab.Node
	pid     int
	address netip.Addr // for media
}

func startCluster(ctx context.Context, c Config) (Server, error) {
	var owner lab.NodeConfig
	if c.Profile != "" {
		owner.Args = []string{"--cpu-profile", c.Profile}
	}
	l, err := lab.Launch(ctx, lab.Config{Cluster: true, Binary: c.Binary, Nodes: 3, Node: map[int]lab.NodeConfig{0: owner}, TOML: fmt.Sprintf(`
log.level = "warn"
media.shed_load = false
server.max_connections_per_source = 0
cluster.placement = "entry"
media.max_participants = %[1]d
media.loudest = %[1]d
media.public_addresses = ["%[2]s"]
`, max(100, c.People), c.Address)})
	if err != nil {
		return nil, fmt.Errorf("bench: start the cluster: %w", err)
	}
	return &cluster{lab: l, owner: l.Nodes[0], pid: l.Nodes[0].PID(), address: c.Address}, nil
}

// WaitUntilProtected waits until a standby is ready to take over each of so many meetings. It
// returns at once for a server that is not in a cluster.
func WaitUntilProtected(ctx context.Context, s Server, meetings int) error {
	if c, ok := s.(*cluster); ok {
		return c.owner.WaitUntilProtected(ctx, meetings)
	}
	return nil
}

// Open implements Server.
func (c *cluster) Open(ctx context.Context) (Room, error) {
	token, err := c.lab.OwnerToken()
	if err != nil {
		return nil, err
	}
	m, err := client.OpenUnguardedMeeting(ctx, c.owner.URL, c.lab.TLS, token)
	if err != nil {
		return nil, fmt.Errorf("bench: open a meeting: %w", err)
	}
	return &sottoRoom{at: place{url: c.owner.URL, tls: c.lab.TLS, media: netip.AddrPortFrom(c.address, c.owner.Ports.HTTPS), cluster: true}, meeting: m, tracks: map[string]string{}}, nil
}

// Local implements Server.
func (c *cluster) Local() netip.Addr { return loopback }

// PID implements Server.
func (c *cluster) PID() int { return c.pid }

// Profile implements Server.
func (c *cluster) Profile() error { return c.owner.Signal(syscall.SIGUSR2) }

// Gone implements Server. The channel is never closed: reading the usage of a node that has exited fails.
func (c *cluster) Gone() <-chan struct{} { return nil }

// Log implements Server.
func (c *cluster) Log() string { return c.owner.Log() }

// Stop implements Server.
func (c *cluster) Stop() error { return c.lab.Close() }
