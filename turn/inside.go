package turn

import (
	"crypto/rand"
	"encoding/binary"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/internal/stun"
)

// FromMedia is Deliver for a datagram from the media port of this process.
func (s *Server) FromMedia(relayed, from netip.AddrPort, b []byte) { s.Deliver(from, relayed, b) }

// Deliver passes a datagram to the client of a relayed UDP address, under the same permissions and
// limits as one that arrives at its socket. It drops datagrams for any other address. It is safe
// for concurrent use, and blocks no longer than a datagram takes to leave.
func (s *Server) Deliver(from, to netip.AddrPort, b []byte) {
	if r := s.network.relays.find(told{addr: to}); r != nil {
		r.deliver(from, b)
	} else {
		s.counters.refused.Add(1)
	}
}

// maxPayload is the longest payload that fits a Data indication.
const maxPayload = 65535 - 64

var frames = sync.Pool{New: func() any { return new([]byte) }}

// deliver sends a peer's datagram to the client.
func (r *relayed) deliver(from netip.AddrPort, b []byte) {
	s, a := r.server, r.alloc.Load()
	if a == nil {
		return
	}
	number, bound, allowed := a.towards(from)
	switch {
	case !allowed:
		a.refused.Add(1)
		s.counters.refused.Add(1)
		return
	case len(b) > maxPayload:
		s.counters.sendErrors.Add(1)
		return
	case !a.spend(len(b)):
		return
	}
	a.down.add(len(b))
	s.relayed.down.add(len(b))
	at := a.at()
	if !bound { // RFC 8656 §11.3
		var tx stun.TxID
		_, _ = rand.Read(tx[:]) // never fails (crypto/rand)
		m := newMessage(stun.NewType(methodData, stun.ClassIndication), tx)
		at.port.deliver(m.addXORAddress(attrXORPeerAddress, from).add(attrData, b), at.path)
		return
	}
	buffer := frames.Get().(*[]byte)
	f := binary.BigEndian.AppendUint16((*buffer)[:0], number) // RFC 8656 §12.4
	f = append(binary.BigEndian.AppendUint16(f, uint16(len(b))), b...)
	if at.transport != UDP { // over DTLS, too: there are clients that read it as a stream
		for len(f)%4 != 0 {
			f = append(f, 0)
		}
	}
	at.port.deliver(f, at.path)
	*buffer = f
	frames.Put(buffer)
}

// towards returns the channel that is bound to a peer, if one is, and whether the peer has a permission.
func (a *allocation) towards(peer netip.AddrPort) (number uint16, bound, allowed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, allowed = a.permitted[peer.Addr()]; !allowed {
		return 0, false, false
	}
	if c := a.channels[a.inside]; c != nil && c.peer == peer {
		return a.inside, true, true
	}
	for n, c := range a.channels {
		if c.peer == peer {
			a.inside = n
			return n, true, true
		}
	}
	return 0, false, true
}
