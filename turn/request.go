package turn

import (
	"encoding/binary"
	"io"
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/auth"
	"github.com/sotto-edge/sotto/turn/records"
)

// request is an authenticated request. It refers to no STUN message, so the server can also make one itself.
type request struct {
	source
	tx     stun.TxID
	method stun.Method

	// See auth.Candidate.
	realm      *realm
	user       string
	credential auth.Fingerprint
	mediaOnly  bool
	meeting    string

	// expires is when the allocation, the permissions or the channel end unless they are refreshed.
	// It is zero in a Refresh request that deletes the allocation.
	expires time.Time
	invalid int // the error code for malformed attributes, which ranks after 437 and 441

	saved   *records.Record // what the request replays; nil for a client's
	bindErr error           // why no relay port could be bound for it

	allocateOptions
	family       byte             // REQUESTED-ADDRESS-FAMILY, or 0
	mobile       bool             // it has a MOBILITY-TICKET
	ticket       string           // its value
	peers        []netip.AddrPort // one for ChannelBind and Connect
	channel      uint16
	connectionID uint32

	// For the response.
	lifetime    time.Duration
	key         auth.Key
	integrity   auth.Integrity
	fingerprint bool
}

// response is the outcome of a request.
type response struct {
	code int // 0: success

	unknown      []byte    // with 420
	alternate    Alternate // with 300
	relayed      [2]netip.AddrPort
	addressError []byte
	token        string // RESERVATION-TOKEN
	ticket       string // MOBILITY-TICKET
	connectionID uint32
	splice       func(client io.ReadWriteCloser) // must follow the response to ConnectionBind
}

// execute applies the policy and the quotas to a request, involves pion/turn if needed, and updates the
// table. It sends nothing to the client, and is safe for concurrent use.
func (s *Server) execute(r *request) response {
	held := s.table.get(r.fiveTuple)
	otherUser := held != nil && !r.isFromOwner(held)
	switch {
	case r.method == methodAllocate && held != nil && (otherUser || held.tx != r.tx):
		return response{code: codeAllocationMismatch} // the 5-tuple is in use (RFC 8656 §7.2)
	case otherUser:
		s.counters.wrongCredentials.Add(1)
		return response{code: codeWrongCredentials}
	case held == nil && (r.method == methodCreatePermission || r.method == methodChannelBind || r.method == methodConnect):
		return response{code: codeAllocationMismatch}
	case r.invalid != 0:
		return response{code: r.invalid}
	case held != nil:
		held.setCredential(r.credential)
	}
	switch r.method {
	case methodAllocate:
		return s.allocate(r, held)
	case methodRefresh:
		return s.refresh(r, held)
	case methodCreatePermission:
		return response{code: s.createPermission(r, held)}
	case methodChannelBind:
		return response{code: s.bindChannel(r, held)}
	case methodConnect:
		return s.connect(r, held)
	default:
		return s.bindConnection(r, held)
	}
}

// isFromOwner reports whether a request has the credentials of an allocation's user (RFC 8656 §5).
// The scope counts too, because a participant's name may also be that of another user.
func (r *request) isFromOwner(a *allocation) bool {
	return a.user.name == r.user && a.user.realm == r.realm && a.rel.mediaOnly == r.mediaOnly
}

// parseAttributes reads the attributes of the request's method, and returns an error code or 0.
func (r *request) parseAttributes(m *stun.Message, raw []byte) (code int) {
	attributes(raw, func(t stun.AttrType, v []byte) {
		if t == attrXORPeerAddress {
			p, ok := m.ParseXORAddress(v)
			if r.peers = append(r.peers, unmap(p)); !ok {
				code = codeBadRequest
			}
		}
	})
	if code != 0 {
		return code
	}
	valid := true
	switch r.method {
	case methodAllocate:
		if code = r.parseRefresh(m, codeFamilyNotSupported); code == 0 {
			code = r.parseAllocate(m)
		}
	case methodRefresh:
		code = r.parseRefresh(m, codePeerFamilyMismatch)
	case methodCreatePermission:
		r.lifetime, valid = permissionLifetime, len(r.peers) > 0
	case methodChannelBind:
		number, _ := m.Attr(attrChannelNumber)
		if valid = len(number) == 4 && isChannelData(number) && len(r.peers) == 1; valid { // RFC 8656 §12.2
			r.lifetime, r.channel = channelLifetime, binary.BigEndian.Uint16(number)
		}
	case methodConnect:
		valid = len(r.peers) == 1 && r.peers[0].Port() != 0
	case methodConnectionBind:
		id, _ := m.Attr(attrConnectionID)
		if valid = len(id) == 4; valid {
			r.connectionID = binary.BigEndian.Uint32(id)
		}
	}
	if !valid {
		return codeBadRequest
	}
	if r.lifetime > 0 {
		r.expires = time.Now().Add(r.lifetime)
	}
	return code
}

// encodeResponse returns the response, signed with the request's key.
func (r *request) encodeResponse(res *response) []byte {
	var m message
	if res.code == 0 {
		m = r.encodeSuccess(res)
	} else {
		m = newMessage(stun.NewType(r.method, stun.ClassError), r.tx).errorCode(res.code)
	}
	if len(res.unknown) > 0 {
		m = m.add(stun.AttrUnknownAttributes, res.unknown)
	}
	if res.code == codeTryAlternate {
		m = m.add(attrAlternateServer, plainAddress(res.alternate.Address))
		m = m.add(stun.AttrNonce, []byte(r.realm.nonces.Load().NewRedirect(r.key, time.Now())))
	}
	if res.alternate.Domain != "" {
		m = m.add(attrAlternateDomain, []byte(res.alternate.Domain))
	}
	m = r.key.Seal(m, r.integrity)
	if r.fingerprint {
		m = m.fingerprint()
	}
	return m
}

func (r *request) encodeSuccess(res *response) message {
	m := newMessage(stun.NewType(r.method, stun.ClassSuccess), r.tx)
	for _, relayed := range res.relayed {
		if relayed.IsValid() {
			m = m.addXORAddress(attrXORRelayedAddress, relayed)
		}
	}
	switch r.method {
	case methodAllocate:
		m = m.addUint32(attrLifetime, uint32(r.lifetime/time.Second)).addXORAddress(stun.AttrXORMappedAddress, r.client)
	case methodRefresh:
		m = m.addUint32(attrLifetime, uint32(r.lifetime/time.Second))
	case methodConnect, methodConnectionBind:
		m = m.addUint32(attrConnectionID, res.connectionID)
	}
	if res.token != "" {
		m = m.add(attrReservationToken, []byte(res.token))
	}
	if res.addressError != nil {
		m = m.add(attrAddressErrorCode, res.addressError)
	}
	if res.ticket != "" {
		m = m.add(attrMobilityTicket, []byte(res.ticket))
	}
	return m
}
