package turn

import (
	"net/netip"
	"slices"

	"github.com/sotto-edge/sotto/turn/internal/pionturn"
)

// createPermission executes a CreatePermission request (RFC 8656 §10.2), and returns an error code or 0.
func (s *Server) createPermission(r *request, held *allocation) int {
	s.control.Lock()
	defer s.control.Unlock()
	if code := s.checkPeers(r, held); code != 0 {
		return code
	}
	if len(r.peers) > pionturn.MaxPeers {
		s.counters.overflows.Add(1)
		return codeBadRequest
	}
	for _, a := range held.listFamilies() {
		peers := slices.DeleteFunc(slices.Clone(r.peers), func(p netip.AddrPort) bool { return held.chooseByFamily(p.Addr()) != a })
		if len(peers) == 0 {
			continue
		}
		if a.rel.tcp { // pion/turn checks the permissions of peers that connect, but sees no datagram
			if code := a.pion.CreatePermission(peers); code != 0 {
				return code
			}
		}
		a.installPermissions(peers, r.expires)
		s.noteChange(a)
	}
	return 0
}

// bindChannel executes a ChannelBind request (RFC 8656 §12.2), and returns an error code or 0.
func (s *Server) bindChannel(r *request, held *allocation) int {
	if held.rel.tcp {
		return codeBadRequest
	}
	s.flows.awaitAdmissions()
	s.control.Lock()
	defer s.control.Unlock()
	if code := s.checkPeers(r, held); code != 0 {
		return code
	}
	peer := r.peers[0]
	a := held.chooseByFamily(peer.Addr())
	if slices.ContainsFunc(held.listFamilies(), func(a *allocation) bool { return a.hasConflictingChannel(r.channel, peer) }) {
		return codeBadRequest
	}
	a.installChannel(r.channel, peer, r.expires)
	s.noteChange(a)
	return 0
}

// checkPeers applies the peer policy and the limit of permissions, and returns an error code or 0.
func (s *Server) checkPeers(r *request, held *allocation) int {
	if held.rel.ended.Load() {
		return codeAllocationMismatch
	}
	for _, p := range r.peers {
		var allowed bool
		if r.method == methodCreatePermission { // the port is ignored (RFC 8656 §10.2)
			p = netip.AddrPortFrom(p.Addr(), 0)
			allowed = held.rel.permitsAddress(p.Addr())
		} else { // a channel can be refreshed after the allocation that it leads to has ended
			bound, _ := held.chooseByFamily(p.Addr()).peerOf(r.channel)
			allowed = bound == p || s.network.permitsPeer(held.rel, p)
		}
		if !allowed && (r.saved == nil || !held.rel.mayRestorePeer(p)) {
			s.counters.forbidden.Add(1)
			held.logForbiddenPeer(p)
			return codeForbidden
		}
	}
	if slices.ContainsFunc(r.peers, func(p netip.AddrPort) bool { return held.chooseByFamily(p.Addr()).isIPv6() != p.Addr().Is6() }) {
		return codePeerFamilyMismatch
	}
	if slices.ContainsFunc(held.listFamilies(), func(a *allocation) bool { return a.exceeds(r.peers, r.channel, r.realm.getLimits().Permissions) }) {
		s.counters.quota.Add(1)
		return codeInsufficient
	}
	return 0
}
