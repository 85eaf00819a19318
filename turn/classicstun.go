package turn

import (
	"bytes"
	"encoding/binary"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Attributes of RFC 3489 §11.2 that later versions of STUN have replaced.
const (
	attrSourceAddress  stun.AttrType = 0x0004
	attrChangedAddress stun.AttrType = 0x0005
)

// inClassicBindings lacks RESPONSE-ADDRESS, with which anyone could aim responses at a third party.
var inClassicBindings = map[stun.AttrType]bool{attrChangeRequest: true}

// isClassicBinding reports whether a datagram begins like a Binding request of RFC 3489, whose transaction
// ID also takes the place of the magic cookie.
func isClassicBinding(b []byte) bool {
	return len(b) >= stun.HeaderLen && stun.Type(binary.BigEndian.Uint16(b)) == stun.NewType(stun.MethodBinding, stun.ClassRequest) &&
		binary.BigEndian.Uint32(b[4:]) != cookie
}

// serveClassicBinding answers a request for which isClassicBinding holds (RFC 5389 §12.2).
func (s *Server) serveClassicBinding(b []byte, from *source) {
	raw := bytes.Clone(b)
	binary.BigEndian.PutUint32(raw[4:], cookie)
	var m stun.Message
	if m.Parse(raw) != nil {
		s.counters.malformed.Add(1)
		return
	}
	if !s.admitRequest(&m, from, s.table.get(from.fiveTuple), invalidNonce) {
		return
	}
	s.counters.bindings.Add(1)
	response, port, path := s.network.topology.Load().answerClassicBinding(&m, raw, *from)
	copy(response[4:8], b[4:8])
	port.deliver(response, path)
}

// answerClassicBinding returns the response and the socket and path on which to send it.
func (t *topology) answerClassicBinding(m *stun.Message, raw []byte, from source) (message, clientPort, udp.Path) {
	other, discovers := t.findOtherAddress(from)
	unknown := unknownAttributes(raw, inClassicBindings)
	change, changes := m.Attr(attrChangeRequest) // some clients send it without flags in every request
	if changes && (len(change) != 4 || !discovers && change[3]&(changeIP|changePort) != 0) {
		unknown = binary.BigEndian.AppendUint16(unknown, uint16(attrChangeRequest))
	}
	if len(unknown) > 0 {
		if len(unknown)%4 != 0 { // RFC 3489 §11.2.10 has no padding
			unknown = append(unknown, unknown[:2]...)
		}
		refusal := newMessage(stun.NewType(stun.MethodBinding, stun.ClassError), m.Tx).bareError(codeUnknownAttribute)
		return refusal.add(stun.AttrUnknownAttributes, unknown), from.port, from.path
	}
	response := newMessage(stun.NewType(stun.MethodBinding, stun.ClassSuccess), m.Tx).add(stun.AttrMappedAddress, plainAddress(from.client))
	if !discovers {
		return response, from.port, from.path
	}
	origin := selectOrigin(from.server, other, change)
	response = response.add(attrSourceAddress, plainAddress(origin)).add(attrChangedAddress, plainAddress(other))
	return response, t.sockets[origin], udp.Path{Remote: from.client, Local: origin.Addr()}
}
