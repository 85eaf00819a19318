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

// channelHeaderSize is what ChannelData has before its payload (RFC 8656 §12.4).
const channelHeaderSize = 4

var (
	frames  = sync.Pool{New: func() any { return new([]byte) }}
	padding [3]byte
)

// deliver sends a peer's datagram to the client.
func (r *relayed) deliver(from netip.AddrPort, b []byte) {
	if a, number := r.admitFromPeer(from, len(b)); a != nil {
		r.server.relayed.down.add(len(b))
		a.at().sendData(from, number, b)
	}
}

// admitFromPeer applies the permissions and limits to a peer's datagram. It returns a nil allocation if the
// datagram is to be dropped, and channel 0 if none is bound to the peer.
func (r *relayed) admitFromPeer(from netip.AddrPort, size int) (_ *allocation, channel uint16) {
	s, a := r.server, r.alloc.Load()
	if a == nil {
		return nil, 0
	}
	switch number, allowed := a.towards(from); {
	case !allowed:
		a.refused.Add(1)
		s.counters.refused.Add(1)
	case size > maxPayload:
		s.counters.sendErrors.Add(1)
	case a.spend(size):
		a.down.add(size)
		return a, number
	}
	return nil, 0
}

// sendData sends the client a peer's datagram as ChannelData, or for channel 0 as a Data indication.
func (at *source) sendData(from netip.AddrPort, channel uint16, b []byte) {
	if channel == 0 { // RFC 8656 §11.3
		var tx stun.TxID
		_, _ = rand.Read(tx[:]) // never fails (crypto/rand)
		m := newMessage(stun.NewType(methodData, stun.ClassIndication), tx)
		at.port.deliver(m.addXORAddress(attrXORPeerAddress, from).add(attrData, b), at.path)
		return
	}
	buffer := frames.Get().(*[]byte)
	f := binary.BigEndian.AppendUint16((*buffer)[:0], channel)
	f = append(binary.BigEndian.AppendUint16(f, uint16(len(b))), b...)
	if at.transport != UDP { // over DTLS, too: there are clients that read it as a stream
		f = append(f, padding[:-len(b)&3]...)
	}
	at.port.deliver(f, at.path)
	*buffer = f
	frames.Put(buffer)
}

// towards returns the channel that is bound to a peer, or 0, and whether the peer has a permission.
func (a *allocation) towards(peer netip.AddrPort) (number uint16, allowed bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, allowed = a.permitted[peer.Addr()]; !allowed {
		return 0, false
	}
	if c := a.channels[a.inside]; c != nil && c.peer == peer {
		return a.inside, true
	}
	for n, c := range a.channels {
		if c.peer == peer {
			a.inside = n
			return n, true
		}
	}
	return 0, true
}
