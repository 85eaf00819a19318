package turn

import (
	"encoding/binary"
	"maps"
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// DiscoveryPair is the two addresses and two ports of NAT behavior discovery (RFC 5780 §6). It takes
// effect while the server has a Socket for each of the four combinations.
type DiscoveryPair struct{ Primary, Alternate netip.AddrPort }

// Attributes of RFC 5780 §7, and the flags of CHANGE-REQUEST.
const (
	attrChangeRequest  stun.AttrType = 0x0003
	attrPadding        stun.AttrType = 0x0026
	attrResponsePort   stun.AttrType = 0x0027
	attrResponseOrigin stun.AttrType = 0x802B
	attrOtherAddress   stun.AttrType = 0x802C

	changeIP   = 0x04
	changePort = 0x02
)

// inDiscovery are the comprehension-required attributes of a Binding request with discovery.
var inDiscovery = func() map[stun.AttrType]bool {
	known := maps.Clone(inBindings)
	known[attrChangeRequest], known[attrPadding], known[attrResponsePort] = true, true, true
	return known
}()

// findOtherAddress returns the address that differs from a socket's in both IP address and port.
func (t *topology) findOtherAddress(from source) (netip.AddrPort, bool) {
	if from.transport != UDP {
		return netip.AddrPort{}, false
	}
	for _, pair := range t.Discovery {
		addrs := [2]netip.Addr{pair.Primary.Addr(), pair.Alternate.Addr()}
		ports := [2]uint16{pair.Primary.Port(), pair.Alternate.Port()}
		var other netip.AddrPort
		complete := true
		for i := range 4 {
			at := netip.AddrPortFrom(addrs[i/2], ports[i%2])
			complete = complete && t.sockets[at] != nil
			if at == from.server {
				other = netip.AddrPortFrom(addrs[1-i/2], ports[1-i%2])
			}
		}
		if complete && other.IsValid() {
			return other, true
		}
	}
	return netip.AddrPort{}, false
}

// answerBinding returns the response to a Binding request (RFC 8489 §6.3.1), or nil if it has sent
// the response from another socket or to another port (RFC 5780 §6.1). isClassic is Config.ClassicSTUN.
func (t *topology) answerBinding(m *stun.Message, raw []byte, from source, isClassic bool) []byte {
	finish := func(response message) []byte {
		if m.HasFingerprint() {
			return response.fingerprint()
		}
		return response
	}
	refuse := func(code int) message {
		return newMessage(stun.NewType(stun.MethodBinding, stun.ClassError), m.Tx).bareError(code)
	}
	other, discovers := t.findOtherAddress(from)
	known := inBindings
	if discovers {
		known = inDiscovery
	}
	if unknown := unknownAttributes(raw, known); len(unknown) > 0 {
		return finish(refuse(codeUnknownAttribute).add(stun.AttrUnknownAttributes, unknown))
	}
	response := newMessage(stun.NewType(stun.MethodBinding, stun.ClassSuccess), m.Tx).addXORAddress(stun.AttrXORMappedAddress, from.client)
	if discovers || isClassic {
		response = response.add(stun.AttrMappedAddress, plainAddress(from.client))
	}
	if !discovers {
		return finish(response)
	}

	change, changes := m.Attr(attrChangeRequest)
	port, redirected := m.Attr(attrResponsePort)
	padding, padded := m.Attr(attrPadding)
	if changes && len(change) != 4 || redirected && (padded || len(port) < 2 || binary.BigEndian.Uint16(port) == 0) {
		return finish(refuse(codeBadRequest))
	}
	origin, to := selectOrigin(from.server, other, change), from.client
	if redirected {
		to = netip.AddrPortFrom(to.Addr(), binary.BigEndian.Uint16(port))
	}
	response = response.add(attrResponseOrigin, plainAddress(origin)).add(attrOtherAddress, plainAddress(other))
	if padded { // no longer than the request's, so that it amplifies nothing
		response = response.add(attrPadding, make([]byte, min(len(padding), maxPadding)))
	}
	t.sockets[origin].deliver(finish(response), udp.Path{Remote: to, Local: origin.Addr()})
	return nil
}

// selectOrigin returns the address to respond from. change is the value of CHANGE-REQUEST, or empty.
func selectOrigin(called, other netip.AddrPort, change []byte) netip.AddrPort {
	addr, port := called.Addr(), called.Port()
	if len(change) == 4 && change[3]&changeIP != 0 {
		addr = other.Addr()
	}
	if len(change) == 4 && change[3]&changePort != 0 {
		port = other.Port()
	}
	return netip.AddrPortFrom(addr, port)
}

// maxPadding keeps a padded response within one UDP datagram.
const maxPadding = 64000
