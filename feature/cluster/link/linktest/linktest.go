// Package linktest provides connected link endpoints on loopback for tests. Start with [New].
package linktest

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
)

// New returns n serving endpoints of one cluster, named n1, n2 and so on. They are closed when the
// test ends. Closing one earlier looks to the others like the end of its process.
func New(t testing.TB, n int) []*link.Endpoint {
	t.Helper()
	c := NewCluster(t)
	endpoints := make([]*link.Endpoint, n)
	for i := range endpoints {
		endpoints[i] = c.Start(node.ID("n" + strconv.Itoa(i+1)))
	}
	return endpoints
}

// Cluster is a CA and an address book, for tests that restart nodes or reroute their links.
type Cluster struct {
	t  testing.TB
	ca *pki.Authority

	mu    sync.Mutex
	addrs map[node.ID]netip.AddrPort
}

// NewCluster returns a cluster without nodes.
func NewCluster(t testing.TB) *Cluster {
	t.Helper()
	ca, err := pki.NewAuthority()
	if err != nil {
		t.Fatal(err)
	}
	return &Cluster{t: t, ca: ca, addrs: map[node.ID]netip.AddrPort{}}
}

// Start returns a serving endpoint on a new port, which replaces any earlier address of the node.
// Each function in adjust may change its configuration.
func (c *Cluster) Start(name node.ID, adjust ...func(*link.Config)) *link.Endpoint {
	c.t.Helper()
	identity, err := pki.NewIdentity(c.ca, name, pki.NewKey())
	if err != nil {
		c.t.Fatal(err)
	}
	port, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		c.t.Fatal(err)
	}
	c.SetAddr(name, netip.MustParseAddrPort(port.Addr().String()))
	cfg := link.Config{Identity: identity, Listener: port, Resolve: c.Addr}
	for _, f := range adjust {
		f(&cfg)
	}
	e := link.New(cfg)
	var wg sync.WaitGroup
	wg.Go(func() { e.Serve(context.Background()) })
	c.t.Cleanup(func() {
		e.Close()
		wg.Wait()
	})
	return e
}

// Addr returns the address at which a node is dialed.
func (c *Cluster) Addr(name node.ID) (netip.AddrPort, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	addr, ok := c.addrs[name]
	return addr, ok
}

// SetAddr changes the address at which a node is dialed, for example to that of a proxy.
func (c *Cluster) SetAddr(name node.ID, addr netip.AddrPort) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.addrs[name] = addr
}
