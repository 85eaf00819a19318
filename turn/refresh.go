package turn

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// parseRefresh reads the attributes of Refresh, which Allocate has too (RFC 8656 §§7.2, 8.2). It
// returns an error code or 0; unknownFamily is the code for a family other than IPv4 and IPv6.
func (r *request) parseRefresh(m *stun.Message, unknownFamily int) int {
	lifetime, hasLifetime := m.Attr(attrLifetime)
	family, hasFamily := m.Attr(attrRequestedAddressFamily)
	if hasLifetime && len(lifetime) != 4 || hasFamily && len(family) != 4 {
		return codeBadRequest
	}
	if hasFamily {
		if r.family = family[0]; r.family != familyIPv4 && r.family != familyIPv6 {
			return unknownFamily
		}
	}
	r.lifetime = defaultLifetime
	if hasLifetime {
		if r.lifetime = time.Duration(binary.BigEndian.Uint32(lifetime)) * time.Second; r.lifetime > 0 || r.method == methodAllocate {
			r.lifetime = min(max(r.lifetime, defaultLifetime), maxLifetime)
		}
	}
	ticket, mobile := m.Attr(attrMobilityTicket)
	r.ticket, r.mobile = string(ticket), mobile
	return 0
}

// refresh executes a Refresh request (RFC 8656 §8.2). From a 5-tuple without an allocation, it needs
// a mobility ticket (RFC 8016 §3.2.2).
func (s *Server) refresh(r *request, held *allocation) response {
	moving := held == nil
	if moving {
		if held = s.table.findByTicket(r.ticket); held == nil {
			return response{code: codeAllocationMismatch}
		}
		if !r.isFromOwner(held) {
			s.counters.wrongCredentials.Add(1)
			return response{code: codeWrongCredentials}
		}
		held.setCredential(r.credential)
	}
	targets := slices.DeleteFunc(held.listFamilies(), func(a *allocation) bool {
		return r.family != 0 && r.family != familyOf(a.rel.public.Addr())
	})
	if len(targets) == 0 {
		return response{code: codePeerFamilyMismatch}
	}
	if r.expires.IsZero() {
		for _, a := range targets {
			s.endAllocation(a, endReleased)
		}
		targets = nil
	}

	s.control.Lock()
	defer s.control.Unlock()
	if len(targets) > 0 {
		defer s.noteChange(held)
	}
	for _, a := range targets {
		if !a.extendLifetime(r.expires) {
			return response{code: codeAllocationMismatch}
		}
		if code := a.enterPion(); code != 0 {
			return response{code: code}
		}
		if code := a.pion.Refresh(); code != 0 {
			return response{code: code}
		}
	}
	if moving && !r.port.isClosed() && !s.isDenied(&r.source) {
		s.table.announceMove(held, r.source)
	}
	if a := s.table.get(r.fiveTuple); a != nil && a.mobile && r.mobile && r.isFromOwner(a) {
		return response{ticket: s.table.issueTicket(a)}
	}
	return response{}
}

// endAllocation is the only way in which an allocation leaves the server. The reason decides whether its
// record lives on. It reports false if the allocation has already left. The caller holds no lock but
// s.replayLock.
func (s *Server) endAllocation(a *allocation, reason endReason) bool {
	if s.isClosing() && (reason == endDisconnected || reason == endSocketClosed) {
		reason = endStopped
	}
	if reason == endStopped && s.isSuspending() {
		s.flows.leaveFlows(a)
	}
	s.flows.withdraw(a) // may wait for the kernel, so other clients' requests must not wait for it
	deleted, held := s.deleteAllocation(a, reason)
	if deleted && !held {
		s.logUsage(a.describeUsage(), a.at().transport, reason)
	}
	return deleted
}

func (s *Server) deleteAllocation(a *allocation, reason endReason) (deleted, held bool) {
	s.control.Lock()
	defer s.control.Unlock()
	if a.rel.ended.Load() {
		return false, false
	}
	held = s.handOverRecord(a, reason)
	a.rel.ended.Store(true)
	a.clear()
	s.table.remove(a)
	s.network.relays.remove(a.rel)
	if a.rel.tcp {
		_ = a.rel.Close() // cancels a pending Connect
	} else {
		s.flows.enqueue(flowTask{socket: a.rel}) // after its flows
	}
	if a.isInPion() && (a.rel.tcp || !s.isClosing()) { // closing pion/turn deletes the rest at once
		a.pion.Delete()
	}
	s.table.releaseQuota(a.user)
	s.counters.deleted.Add(1)
	return true, held
}

// endAllocations ends those that match. The caller has made allocate refuse further ones.
func (s *Server) endAllocations(reason endReason, match func(*allocation) bool) {
	s.control.Lock() // waits for one that is being created
	all := s.table.all()
	s.control.Unlock()
	for _, a := range all {
		if match(a) {
			s.endAllocation(a, reason)
		}
	}
}
