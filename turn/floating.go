package turn

import (
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// FloatingLoad counts the allocations whose clients call one floating address.
type FloatingLoad struct {
	// Movable allocations can be replayed wherever the address goes. A move ends the others, of which the
	// Pinned ones carry a call, and the Idle ones do not.
	Movable, Pinned, Idle int
	// Of the pinned allocations, FixedRelays have a relayed address that stays with the machine, and LocalPeers
	// have a peer that only this machine can reach. The clients of the rest use TCP, TLS or DTLS.
	FixedRelays, LocalPeers int
	// Late are the pinned allocations that were created during the present drain.
	Late int
}

// CountFloating returns the load of each address in Addresses.Floating, and the number of all allocations.
// Call it every few seconds, so that it notices when a call falls silent.
func (s *Server) CountFloating() (loads map[netip.Addr]FloatingLoad, total int) {
	t, all, now, drain := s.network.topology.Load(), s.table.all(), time.Now(), s.drain.Load()
	loads = map[netip.Addr]FloatingLoad{}
	for _, a := range all {
		at := a.at()
		f, ok := t.findFloating(at.calledAddress())
		if !ok {
			continue
		}
		load, isUDP, isFixed := loads[at.calledAddress()], at.transport == UDP, !f.HasLocal(a.rel.local.Addr())
		switch {
		case isUDP && !isFixed && !a.hasLocalPeer(t):
			load.Movable++
		case !a.carriesCall(now):
			load.Idle++
		default:
			load.Pinned++
			if isUDP && isFixed {
				load.FixedRelays++
			} else if isUDP {
				load.LocalPeers++
			}
			if drain != 0 && a.drain == drain {
				load.Late++
			}
		}
		loads[at.calledAddress()] = load
	}
	return loads, len(all)
}

// isFloating reports whether an address is the local or the public side of a floating one.
func (t *topology) isFloating(a netip.Addr) bool {
	return slices.ContainsFunc(t.Floating, func(f hostaddr.Floating) bool { return f.HasLocal(a) || f.HasPublic(a) })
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
