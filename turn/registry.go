package turn

import (
	"net/netip"
	"sync"
)

// relayKey is a relayed transport address.
type relayKey struct {
	addr netip.AddrPort
	tcp  bool
}

// registry holds the open relayed addresses. Its lock may be taken under any other.
type registry struct {
	mu       sync.RWMutex
	byPublic map[relayKey]*relayed
	byLocal  map[relayKey]*relayed // by the bound address, which differs behind a NAT
}

func newRegistry() *registry {
	return &registry{byPublic: map[relayKey]*relayed{}, byLocal: map[relayKey]*relayed{}}
}

func (g *registry) add(r *relayed) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.byPublic[relayKey{r.public, r.tcp}], g.byLocal[relayKey{r.local, r.tcp}] = r, r
}

func (g *registry) remove(r *relayed) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if k := (relayKey{r.public, r.tcp}); g.byPublic[k] == r {
		delete(g.byPublic, k)
	}
	if k := (relayKey{r.local, r.tcp}); g.byLocal[k] == r {
		delete(g.byLocal, k)
	}
}

func (g *registry) find(k relayKey) *relayed {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.byPublic[k]
}

func (g *registry) findBound(k relayKey) *relayed {
	g.mu.RLock()
	defer g.mu.RUnlock()
	return g.byLocal[k]
}
