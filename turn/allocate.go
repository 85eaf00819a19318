package turn

import (
	"encoding/binary"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// Family selects the family of the relayed address for a client that requests none.
type Family uint8

// The values of Config.DefaultFamily.
const (
	FamilyIPv4   Family = iota // as RFC 8656 §7.2 requires
	FamilyIPv6                 // for hosts without IPv4
	FamilyClient               // that of the client's address if the server has it, otherwise the other
)

// The bounds of an allocation's lifetime (RFC 8656 §7.2).
const (
	defaultLifetime = 10 * time.Minute
	maxLifetime     = time.Hour
)

// The protocol numbers of REQUESTED-TRANSPORT.
const (
	protocolUDP = 17
	protocolTCP = 6
)

// grantLifetime returns the lifetime for an Allocate or Refresh request (RFC 8656 §§7.2, 8.2). Only
// a Refresh can get 0, which deletes the allocation.
func grantLifetime(m *stun.Message) (lifetime time.Duration, valid bool) {
	v, requested := m.Attr(attrLifetime)
	switch {
	case !requested:
		return defaultLifetime, true
	case len(v) != 4:
		return 0, false
	}
	lifetime = time.Duration(binary.BigEndian.Uint32(v)) * time.Second
	if lifetime == 0 && m.Type.Method() == methodRefresh {
		return 0, true
	}
	return min(max(lifetime, defaultLifetime), maxLifetime), true
}

func hasAny(m *stun.Message, types ...stun.AttrType) bool {
	for _, t := range types {
		if _, ok := m.Attr(t); ok {
			return true
		}
	}
	return false
}

// checkAllocate returns the error code for an Allocate request (RFC 8656 §7.2), or 0. held is non-nil
// only for a retransmission.
func (s *Server) checkAllocate(m *stun.Message, r *request, held *allocation) int {
	transport, ok := m.Attr(attrRequestedTransport)
	if !ok || len(transport) != 4 {
		return codeBadRequest
	}
	tcp := transport[0] == protocolTCP
	switch {
	case tcp && (!r.stream || hasAny(m, attrDontFragment, attrEvenPort, attrReservationToken)):
		return codeBadRequest // RFC 6062 §5.1
	case tcp && (!dontFragments || s.cfg.DisableTCPRelay || r.mediaOnly), !tcp && transport[0] != protocolUDP:
		return codeUnsupportedProtocol
	}
	ticket, mobile := m.Attr(attrMobilityTicket)
	switch {
	case mobile && len(ticket) > 0:
		return codeBadRequest // RFC 8016 §3.1.1
	case mobile && tcp:
		return codeMobilityForbidden // peer connections are bound to other connections of the client
	case mobile && r.mediaOnly:
		return codeMobilityForbidden // its meeting is charged for the first transport only; ICE moves instead
	}
	even, _ := m.Attr(attrEvenPort)
	r.reserves = len(even) > 0 && even[0]&0x80 != 0
	if code := r.chooseFamily(m, s.network.topology.Load(), s.cfg.DefaultFamily, tcp); code != 0 {
		return code
	}
	if held == nil && !hasAny(m, attrReservationToken) && !s.table.room(r.realm, r.user, r.client.Addr(), s.cfg.Limits.Allocations) {
		s.counters.quota.Add(1)
		return codeQuotaReached
	}
	if held == nil && !s.table.hasMeetingRoom(r, s.cfg.Limits.Allocations) {
		s.counters.quota.Add(1)
		return codeQuotaReached
	}
	r.mobile, r.dontFragment = mobile, hasAny(m, attrDontFragment)
	return 0
}

// chooseFamily decides the families of the relayed addresses, or returns an error code.
func (r *request) chooseFamily(m *stun.Message, t *topology, byDefault Family, tcp bool) int {
	family, requested := m.Attr(attrRequestedAddressFamily)
	additional, both := m.Attr(attrAdditionalAddressFamily)
	if !both {
		additional, both = m.Attr(attrOldAdditionalFamily)
	}
	reserved := hasAny(m, attrReservationToken)
	if both && (requested || reserved || r.reserves || len(additional) != 4 || additional[0] != 2) {
		return codeBadRequest
	}
	has4, has6 := t.Relay4.IsValid(), t.Relay6.IsValid()
	ipv6 := false
	switch {
	case requested:
		ipv6 = len(family) == 4 && family[0] == 2
	case both && !has4:
		ipv6, r.family = true, 6
	case both && (!has6 || tcp):
		r.family = 4
	case both, reserved: // pion/turn redeems reservations only for IPv4
	case byDefault == FamilyIPv6, byDefault == FamilyClient && has6 && (!has4 || r.client.Addr().Is6()):
		ipv6, r.family = true, 6
	}
	if ipv6 && !has6 || !ipv6 && !has4 {
		return codeFamilyNotSupported
	}
	r.bothFamilies = both
	return 0
}
