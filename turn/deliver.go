package turn

import (
	"crypto/rand"
	"encoding/binary"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// Deliver passes a datagram to the client of a relayed UDP address, under the same permissions and
// limits as one that arrives at its socket. It drops datagrams for any other address. It is safe
// for concurrent use, and blocks no longer than a datagram takes to leave.
func (s *Server) Deliver(from, to netip.AddrPort, b []byte) {
	if r := s.network.relays.find(relayKey{addr: to}); r != nil {
		r.deliver(from, b)
	} else {
		s.counters.refused.Add(1)
	}
}

// maxPayload is the longest payload that fits a Data indication.
const maxPayload = 65535 - 64

// channelHeaderSize is what ChannelData has before its payload (RFC 8656 §12.4).
const channelHeaderSize = 4

// dataFrame holds the buffers in which a peer's datagram is framed.
type dataFrame struct {
	header [maxDataHeaderSize]byte
	whole  []byte
}

var (
	frames  = sync.Pool{New: func() any { return new(dataFrame) }}
	padding [3]byte
)

// deliver sends a peer's datagram to the client.
func (r *relayed) deliver(from netip.AddrPort, b []byte) {
	if a, number := r.admitFromPeer(from, len(b)); a != nil {
		r.server.relayed.down.add(len(b))
		a.activity.notePayload(b)
		r.sendData(a.at(), from, number, b)
	}
}

// admitFromPeer applies the permissions and limits to a peer's datagram. It returns a nil allocation if the
// datagram is to be dropped, and channel 0 if none is bound to the peer.
func (r *relayed) admitFromPeer(from netip.AddrPort, size int) (_ *allocation, channel uint16) {
	s, a := r.server, r.alloc
	switch number, allowed := a.findChannel(from); {
	case !allowed || !r.isInScope(s.network.topology.Load(), from):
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

// maxDataHeaderSize is what a Data indication from an IPv6 peer has before its payload.
const maxDataHeaderSize = stun.HeaderLen + 24 + 4

// frameData returns what precedes and follows a peer's datagram of a size in ChannelData, or for
// channel 0 in a Data indication (RFC 8656 §11.3). It writes the header into buffer.
func (at *source) frameData(buffer *[maxDataHeaderSize]byte, from netip.AddrPort, channel uint16, size int) (header, trailer []byte) {
	trailer = padding[:-size&3]
	if channel != 0 {
		if at.transport == UDP { // not DTLS: there are clients that read it as a stream
			trailer = nil
		}
		return binary.BigEndian.AppendUint32(buffer[:0], uint32(channel)<<16|uint32(size)), trailer
	}
	var tx stun.TxID
	_, _ = rand.Read(tx[:]) // never fails (crypto/rand)
	m := stun.Append(buffer[:0], stun.NewType(methodData, stun.ClassIndication), tx)
	m.XORAddress(attrXORPeerAddress, from)
	header = binary.BigEndian.AppendUint32(m.End(nil, false), uint32(attrData)<<16|uint32(size))
	binary.BigEndian.PutUint16(header[2:], uint16(len(header)-stun.HeaderLen+size+len(trailer)))
	return header, trailer
}

// sendData sends the client a peer's datagram at once. A slow stream drops all of a peer's datagrams
// alike, unless the peer is the media port of another node.
func (r *relayed) sendData(at *source, from netip.AddrPort, channel uint16, b []byte) {
	f := frames.Get().(*dataFrame)
	defer frames.Put(f)
	header, trailer := at.frameData(&f.header, from, channel, len(b))
	if st, ok := at.port.(*stream); ok && r.server.network.topology.Load().isNodeMedia(from) {
		st.queue.LimitDelay()
		st.addFrame(r.classifyMedia(b), header, b, trailer)
		st.queue.Flush()
		return
	}
	f.whole = append(append(append(f.whole[:0], header...), b...), trailer...)
	at.port.deliver(f.whole, at.path)
}
