package turn

import (
	"net/netip"
	"slices"
)

// Alternate is a server to which new clients are redirected while this one is full or draining (RFC 8489 §10).
type Alternate struct {
	Address netip.AddrPort
	// Domain is the name in its certificate; empty: the same as this server's.
	Domain string
}

// SetDraining makes the server redirect or refuse new allocations, or accept them again. It reports
// whether that is a change. Existing allocations are not affected.
func (s *Server) SetDraining(on bool) (changed bool) {
	s.control.Lock() // waits for an allocation that is being created
	defer s.control.Unlock()
	return s.draining.Swap(on) != on
}

// IsDraining reports the last value of SetDraining.
func (s *Server) IsDraining() bool { return s.draining.Load() }

// redirectOrRefuse answers an Allocate request that the server has no place for. It takes turns among
// the alternates that suit the client, and returns the error code if there is none. s.control is held.
func (s *Server) redirectOrRefuse(r *request, t *topology, code int) response {
	rules := s.rules.Load()
	alternates := rules.Alternates
	if r.transport == TLS || r.transport == DTLS {
		alternates = rules.TLSAlternates
	}
	called, ipv6 := r.calledAddress(), r.client.Addr().Is6()
	_, public := t.chooseRelayAddress(called, ipv6)
	alternates = slices.DeleteFunc(slices.Clone(alternates), func(to Alternate) bool {
		addr := to.Address.Addr()
		return addr.Is6() != ipv6 || to.Address.Port() == r.server.Port() && (addr == called || addr == public)
	})
	if len(alternates) == 0 {
		return response{code: code}
	}
	return response{code: codeTryAlternate, alternate: alternates[s.counters.sentAway.Add(1)%uint64(len(alternates))]}
}
