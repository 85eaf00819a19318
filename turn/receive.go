package turn

import (
	"encoding/binary"
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// fiveTuple identifies a client (RFC 8656 §2).
type fiveTuple struct {
	client, server netip.AddrPort
	stream         bool // over TCP
}

// source is where a message comes from, and where responses and the peers' data go.
type source struct {
	fiveTuple
	transport Transport
	path      udp.Path
	port      clientPort
	name      string // the server name that the client sent in its TLS handshake
}

// calledAddress returns the address to which the client sent.
func (from *source) calledAddress() netip.Addr {
	if from.path.Local.IsValid() {
		return from.path.Local
	}
	return from.server.Addr()
}

// clientPort is a *udpListener or a *stream.
type clientPort interface {
	// deliver sends a message to a client. It neither blocks nor keeps b.
	deliver(b []byte, to udp.Path)
	isClosed() bool
}

// receive handles one message of a client, and returns the response to send, if any.
func (s *Server) receive(b []byte, from *source) []byte {
	if isChannelData(b) {
		s.relayChannelData(b, from)
		return nil
	}
	if s.cfg.ClassicSTUN && from.transport == UDP && isClassicBinding(b) {
		s.serveClassicBinding(b, from)
		return nil
	}
	var m stun.Message
	switch err := m.Parse(b); {
	case err == nil && m.Type.Class() == stun.ClassIndication:
		s.relaySendIndication(&m, b, from)
	case err == nil && m.Type.Class() == stun.ClassRequest:
		return s.serveRequest(&m, b, from)
	default: // the server sends no requests, so it expects no responses
		s.counters.malformed.Add(1)
	}
	return nil
}

// serveRequest rate-limits, authenticates and executes a request.
func (s *Server) serveRequest(m *stun.Message, raw []byte, from *source) []byte {
	if s.awaitsReplay(m.Type.Method(), from) {
		return nil
	}
	held := s.table.get(from.fiveTuple)
	nonce := invalidNonce
	if held == nil && !from.stream { // the budgets of others do not depend on it
		nonce = s.classifyNonce(m, raw, *from)
	}
	if !s.admitRequest(m, from, held, nonce) {
		return nil
	}
	switch m.Type.Method() {
	case stun.MethodBinding:
		s.counters.bindings.Add(1)
		return s.network.topology.Load().answerBinding(m, raw, *from, s.cfg.ClassicSTUN)
	case methodAllocate, methodRefresh, methodCreatePermission, methodChannelBind, methodConnect, methodConnectionBind:
	default:
		s.counters.malformed.Add(1)
		if from.stream {
			return newMessage(stun.NewType(m.Type.Method(), stun.ClassError), m.Tx).errorCode(codeBadRequest)
		}
		return nil
	}
	r, challenge := s.authenticate(m, raw, *from, held)
	if r == nil {
		if s.wasInterrupted(m.Type.Method(), from, held) { // expired credentials need their allocation
			return nil
		}
		return challenge
	}
	s.limiter.refund(*from, held, nonce)
	res := response{code: codeUnknownAttribute, unknown: unknownAttributes(raw, understood)}
	if len(res.unknown) == 0 {
		r.invalid = r.parseAttributes(m, raw)
		res = s.execute(r)
	}
	if res.code != 0 {
		if s.wasInterrupted(r.method, from, held) {
			return nil
		}
		s.logErrorResponse(r, res.code)
	}
	out := r.encodeResponse(&res)
	if res.splice != nil {
		from.port.(*stream).becomeDataConnection(out, res.splice)
		return nil
	}
	return out
}

// admitRequest applies the rules for sources and the rate limits, and counts and logs a refusal.
func (s *Server) admitRequest(m *stun.Message, from *source, held *allocation, nonce nonceKind) bool {
	if held == nil && s.isDenied(from) {
		s.counters.denied.Add(1)
		s.refusals.record(from, refusal{reason: reasonSourceDenied})
		return false
	}
	if !s.limiter.admit(m, *from, held, nonce) {
		s.counters.rateLimited.Add(1)
		s.refusals.record(from, refusal{reason: reasonRequestRate})
		if st, ok := from.port.(*stream); ok && from.stream {
			_ = st.Conn.Close() // so that the client stops waiting for the response
		}
		return false
	}
	return true
}

// relaySendIndication sends the payload to its peer (RFC 8656 §11.2). It drops other indications, and
// those with unknown comprehension-required attributes (RFC 8489 §6.3.2).
func (s *Server) relaySendIndication(m *stun.Message, raw []byte, from *source) {
	a := s.table.get(from.fiveTuple)
	if m.Type.Method() != methodSend || a == nil || a.rel.tcp || len(unknownAttributes(raw, understood)) > 0 {
		s.counters.strayIndications.Add(1)
		return
	}
	if a.at().fiveTuple != from.fiveTuple {
		s.completeMove(a, from.fiveTuple)
	}
	address, _ := m.Attr(attrXORPeerAddress)
	peer, hasPeer := m.ParseXORAddress(address)
	payload, hasData := m.Attr(attrData)
	if !hasPeer || !hasData {
		s.counters.malformed.Add(1)
		return
	}
	peer = unmap(peer)
	a.chooseByFamily(peer.Addr()).rel.relay(payload, peer, hasAny(m, attrDontFragment))
}

// relayChannelData sends the payload to the channel's peer (RFC 8656 §12.6).
func (s *Server) relayChannelData(b []byte, from *source) {
	if len(b) < channelHeaderSize || len(b) < channelHeaderSize+int(binary.BigEndian.Uint16(b[2:])) {
		s.counters.malformed.Add(1)
		return
	}
	a := s.table.get(from.fiveTuple)
	if a == nil {
		s.counters.strayChannelData.Add(1)
		return
	}
	if a.at().fiveTuple != from.fiveTuple {
		s.completeMove(a, from.fiveTuple)
	}
	number := binary.BigEndian.Uint16(b)
	to, bound := a.peerOf(number)
	if other := a.other.Load(); !bound && other != nil {
		a = other
		to, bound = a.peerOf(number)
	}
	if bound {
		a.rel.relay(b[channelHeaderSize:][:binary.BigEndian.Uint16(b[2:])], to, false)
	}
}
