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
// whether that is a change. Existing allocations are not affected. See also [Server.SetStandbyCheck].
func (s *Server) SetDraining(on bool) (changed bool) {
	s.control.Lock() // waits for an allocation that is being created
	defer s.control.Unlock()
	switch {
	case on == s.IsDraining():
		return false
	case on:
		s.drainCount++
		s.drain.Store(s.drainCount)
	default:
		s.drain.Store(0)
	}
	return true
}

// IsDraining reports the last value of SetDraining.
func (s *Server) IsDraining() bool { return s.drain.Load() != 0 }

// SetStandbyCheck makes a drain accept the clients of each floating address for which hasReadyStandby reports
// true, because they cannot reach the standby before the address moves. The function must not block or call
// the server.
func (s *Server) SetStandbyCheck(hasReadyStandby func(local netip.Addr) bool) {
	s.control.Lock()
	defer s.control.Unlock()
	s.hasReadyStandby = hasReadyStandby
}

// isStoppedByDrain reports whether a drain keeps an Allocate request from being served. s.control is held.
func (s *Server) isStoppedByDrain(r *request) bool {
	if !s.IsDraining() || r.hasToken { // a reserved port belongs to an existing allocation
		return false
	}
	return s.hasReadyStandby == nil || !s.hasReadyStandby(r.calledAddress())
}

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
