package turn

import (
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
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

// The protocol numbers of REQUESTED-TRANSPORT.
const (
	protocolUDP = 17
	protocolTCP = 6
)

// allocateOptions are the parts of a request that only Allocate has.
type allocateOptions struct {
	tcp          bool
	dualStack    bool
	dontFragment bool
	evenPort     bool
	reserveNext  bool // the R bit of EVEN-PORT
	hasToken     bool
	token        string // RESERVATION-TOKEN
}

// parseAllocate reads the attributes that only Allocate has (RFC 8656 §7.2), and returns an error code or 0.
func (r *request) parseAllocate(m *stun.Message) int {
	transport, _ := m.Attr(attrRequestedTransport)
	if len(transport) != 4 {
		return codeBadRequest
	}
	even, evenPort := m.Attr(attrEvenPort)
	token, hasToken := m.Attr(attrReservationToken)
	additional, dualStack := m.Attr(attrAdditionalAddressFamily)
	if !dualStack {
		additional, dualStack = m.Attr(attrOldAdditionalFamily)
	}
	r.allocateOptions = allocateOptions{
		tcp: transport[0] == protocolTCP, dualStack: dualStack, dontFragment: hasAny(m, attrDontFragment),
		evenPort: evenPort, reserveNext: len(even) > 0 && even[0]&0x80 != 0, hasToken: hasToken, token: string(token),
	}
	switch {
	case !r.tcp && transport[0] != protocolUDP:
		return codeUnsupportedProtocol
	case r.tcp && (!r.stream || r.dontFragment || evenPort || hasToken): // RFC 6062 §5.1
	case r.ticket != "": // RFC 8016 §3.1.1
	case hasToken && (evenPort || r.family != 0):
	case dualStack && (r.family != 0 || hasToken || r.reserveNext || len(additional) != 4 || additional[0] != familyIPv6):
	default:
		return 0
	}
	return codeBadRequest
}

// getOrigin returns the address whose network an allocation counts for. A replayed client may have moved.
func (r *request) getOrigin() netip.Addr {
	if r.saved != nil {
		return r.saved.Origin
	}
	return r.client.Addr()
}

// allocate executes an Allocate request. held is non-nil only for a retransmission.
func (s *Server) allocate(r *request, held *allocation) response {
	s.control.Lock()
	defer s.control.Unlock()
	t := s.network.topology.Load()
	switch {
	case s.table.get(r.fiveTuple) != held:
		return response{code: codeAllocationMismatch}
	case held != nil:
		return s.describeAllocation(r, held, t)
	case s.isClosing() || r.port.isClosed():
		return response{code: codeInsufficient}
	case s.isDenied(&r.source): // by a reload since serveRequest
		return response{code: codeForbidden}
	case s.isStoppedByDrain(r):
		return s.redirectOrRefuse(r, t, codeInsufficient)
	}
	ipv6, code := s.checkAllocate(r, t)
	if code == codeQuotaReached {
		if s.counters.quota.Add(1); s.table.isFull(s.getAllocationLimit()) {
			return s.redirectOrRefuse(r, t, code)
		}
	}
	if code == 0 {
		held, code = s.createAllocation(r, t, ipv6)
	}
	if code != 0 {
		return response{code: code}
	}
	if r.dualStack && !ipv6 && !r.tcp && t.Relay6.IsValid() {
		s.createAllocation(r, t, true) // the response reports a failure in ADDRESS-ERROR-CODE
	}
	return s.describeAllocation(r, held, t)
}

// checkAllocate returns the family of the first relayed address, and an error code or 0.
func (s *Server) checkAllocate(r *request, t *topology) (ipv6 bool, code int) {
	has4, has6, limit := t.Relay4.IsValid(), t.Relay6.IsValid(), s.getAllocationLimit()
	switch byDefault := s.cfg.DefaultFamily; {
	case r.family != 0:
		ipv6 = r.family == familyIPv6
	case r.dualStack:
		ipv6 = !has4
	case r.mediaOnly && !has4: // unlike RFC 8656 §7.2: its only peers are media ports, which also serve IPv6
		ipv6 = true
	default:
		ipv6 = byDefault == FamilyIPv6 || byDefault == FamilyClient && has6 && (!has4 || r.client.Addr().Is6())
	}
	switch {
	case r.tcp && (!dontFragments || s.cfg.DisableTCPRelay || r.mediaOnly):
		code = codeUnsupportedProtocol
	case r.mobile && r.tcp:
		code = codeMobilityForbidden // peer connections are bound to other connections of the client
	case r.mobile && r.mediaOnly:
		code = codeMobilityForbidden // its meeting is charged for the first transport only; ICE moves instead
	case !r.hasToken && (ipv6 && !has6 || !ipv6 && !has4): // a reservation has its address, and already counts
		code = codeFamilyNotSupported
	case !r.hasToken && !s.table.hasRoom(r.realm, r.user, r.getOrigin(), limit), !s.table.hasMeetingRoom(r, limit):
		code = codeQuotaReached
	}
	return ipv6, code
}

// createAllocation opens one relayed address, and enters it in pion/turn and in the table. s.control is held.
func (s *Server) createAllocation(r *request, t *topology, ipv6 bool) (_ *allocation, code int) {
	rel := s.openRelayed(r, t, ipv6)
	if rel == nil {
		return nil, codeInsufficient
	}
	a := &allocation{
		id: id.New("a_"), server: s, tx: r.tx, user: rel.user, rel: rel, created: time.Now(), mobile: r.mobile, drain: s.drain.Load(),
		origin: ratelimit.SourceOfAddr(r.getOrigin()), charge: newMeetingCharge(r), expires: r.expires, credential: r.credential,
		permissions: map[netip.Addr]time.Time{}, channels: map[uint16]*channel{},
	}
	if r.saved != nil {
		a.restore(r.saved)
	}
	a.from.Store(new(r.source))
	rel.alloc = a
	if r.reserveNext {
		if a.token = s.reserveNextPort(rel); a.token == "" {
			s.counters.quota.Add(1)
			code = codeInsufficient
		}
	}
	switch {
	case code != 0, r.saved != nil: // see enterPion
	case r.tcp:
		a.pion, code = s.pion.AllocateTCP(r.realm.id(r.user), a.isIPv6(), rel.listener)
	default:
		a.pion, code = s.pion.AllocateUDP(a.isIPv6())
	}
	if code != 0 {
		s.cancelReservation(a.token)
		_ = rel.Close()
		s.table.releaseQuota(rel.user)
		return nil, code
	}
	s.network.relays.add(rel)
	s.table.add(a)
	s.flows.enqueue(flowTask{opened: rel.public})
	a.startTimer()
	if !r.tcp {
		rel.startReceiving()
	}
	s.counters.created.Add(1)
	s.cfg.Allocated()
	s.log.Debug("TURN allocation", "client", r.client, "over", string(r.transport), "relayed", rel.public, "user", truncateText(r.user))
	return a, 0
}

// describeAllocation returns the success response to an Allocate request or its retransmission.
func (s *Server) describeAllocation(r *request, a *allocation, t *topology) response {
	res := response{relayed: [2]netip.AddrPort{a.rel.public}, token: a.token}
	switch other := a.other.Load(); {
	case other != nil:
		res.relayed[1] = other.rel.public
	case !r.dualStack:
	case a.isIPv6():
		res.addressError = addressError(familyIPv4, codeFamilyNotSupported)
	case r.tcp || !t.Relay6.IsValid():
		res.addressError = addressError(familyIPv6, codeFamilyNotSupported)
	default:
		res.addressError = addressError(familyIPv6, codeInsufficient)
	}
	if a.mobile {
		res.ticket = s.table.issueTicket(a)
	}
	s.noteChange(a)
	return res
}
