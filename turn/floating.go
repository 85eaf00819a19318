package turn

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// FloatingLoad counts the allocations whose clients call one floating address.
type FloatingLoad struct {
	// Movable allocations can be replayed wherever the address goes. Pinned ones cannot: their clients use
	// TCP, TLS or DTLS, or their relayed address stays with the machine.
	Movable, Pinned int
}

// CountFloating returns the load of each address in Addresses.Floating, and the number of all allocations.
func (s *Server) CountFloating() (loads map[netip.Addr]FloatingLoad, total int) {
	t, all := s.network.topology.Load(), s.table.all()
	loads = map[netip.Addr]FloatingLoad{}
	for _, a := range all {
		at := a.at()
		f, ok := t.findFloating(at.calledAddress())
		if !ok {
			continue
		}
		load := loads[at.calledAddress()]
		if at.transport == UDP && f.HasLocal(a.rel.local.Addr()) {
			load.Movable++
		} else {
			load.Pinned++
		}
		loads[at.calledAddress()] = load
	}
	return loads, len(all)
}

func (t *topology) findFloating(local netip.Addr) (hostaddr.Floating, bool) {
	for _, f := range t.Floating {
		if f.HasLocal(local) {
			return f, true
		}
	}
	return hostaddr.Floating{}, false
}

// closeLostStreams closes the connections to floating addresses that have moved away. Their clients now reach
// another machine, so they would only linger until a timeout.
func (s *Server) closeLostStreams(before, after *topology) {
	for _, st := range s.listStreams(func(st *stream) bool {
		called := st.source.calledAddress()
		_, wasFloating := before.findFloating(called)
		return wasFloating && !after.hasAddress(called)
	}) {
		_ = st.Close()
	}
}
