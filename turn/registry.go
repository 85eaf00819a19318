package turn

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
)

// told is a relayed transport address as clients know it.
type told struct {
	addr netip.AddrPort
	tcp  bool
}

func toldBy(a net.Addr) told {
	_, tcp := a.(*net.TCPAddr)
	return told{addrPort(a), tcp}
}

// registry holds the open relayed addresses. Its lock may be taken under any other.
type registry struct {
	mu      sync.RWMutex
	byTold  map[told]*relayed
	byLocal map[told]*relayed // by the bound address, which differs behind a NAT
}

func newRegistry() *registry {
	return &registry{byTold: map[told]*relayed{}, byLocal: map[told]*relayed{}}
}

func (g *registry) add(r *relayed) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.byTold[told{r.told, r.tcp}], g.byLocal[told{r.local, r.tcp}] = r, r
}

func (g *registry) remove(r *relayed) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if k := (told{r.told, r.tcp}); g.byTold[k] == r {
		delete(g.byTold, k)
	}
	if k := (told{r.local, r.tcp}); g.byLocal[k] == r {
		delete(g.byLocal, k)
	}
}

func (g *registry) find(k told) *relayed {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.byTold[k]
}

func (g *registry) findBound(k told) *relayed {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.byLocal[k]
}

func (g *registry) list() []*relayed {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return slices.Collect(maps.Values(g.byTold))
}
