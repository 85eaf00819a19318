package turn

import (
	"net"
	"net/netip"
	"runtime"
	"sync"

	"github.com/sotto-edge/sotto/internal/stun"
	"github.com/sotto-edge/sotto/internal/system/offheap"
)

// pion/turn has fixed buffers: it truncates a peer's datagram at 1600 bytes, and drops a client's
// frame at mtu. Larger datagrams therefore bypass it, under the same permissions and limits.

// largeFrame is the size from which a Send indication bypasses pion/turn. It leaves room for padding.
const largeFrame = mtu - 8

// maxDatagram holds any UDP payload.
const maxDatagram = 1 << 16

// sendLarge relays the payload of a Send indication to its peer.
func (a *allocation) sendLarge(frame []byte, dontFragment bool) {
	var m stun.Message
	if a.rel.tcp || m.Parse(frame) != nil {
		a.home.counters.malformed.Add(1)
		return
	}
	address, _ := m.Attr(attrXORPeerAddress)
	to, hasPeer := m.ParseXORAddress(address)
	payload, hasData := m.Attr(attrData)
	if !hasPeer || !hasData {
		a.home.counters.malformed.Add(1)
		return
	}
	a.rel.peers.relay(payload, netip.AddrPortFrom(to.Addr().Unmap(), to.Port()), dontFragment)
}

// awaiter is a socket that can wait for a datagram without a buffer, as those of the batch engine do.
type awaiter interface{ AwaitDatagram() }

var readBuffers = sync.Pool{New: func() any { return new([maxDatagram]byte) }}

// readFitting reads the next datagram that fits b, and delivers larger ones to the client itself.
func (p *peers) readFitting(b []byte) (n int, from net.Addr, err error) {
	for from == nil && err == nil {
		if socket, ok := p.PacketConn.(awaiter); ok {
			socket.AwaitDatagram()
			buffer := readBuffers.Get().(*[maxDatagram]byte)
			n, from, err = p.readDatagram(b, buffer[:])
			readBuffers.Put(buffer)
			continue
		}
		if p.buffer == nil {
			p.buffer = offheap.Bytes(p, maxDatagram) // only the pages that datagrams reach take memory
		}
		n, from, err = p.readDatagram(b, p.buffer)
		runtime.KeepAlive(p) // the owner of the buffer
	}
	return n, from, err
}

// readDatagram reads into buffer and copies to b. It returns no address if it has delivered the datagram itself.
func (p *peers) readDatagram(b, buffer []byte) (int, net.Addr, error) {
	n, from, err := p.PacketConn.ReadFrom(buffer)
	if err != nil {
		return 0, nil, err
	}
	sender := addrPort(from)
	peer := p.translateSource(sender)
	if n > len(b) {
		p.deliver(peer, buffer[:n])
		return 0, nil, nil
	}
	if peer != sender {
		from = net.UDPAddrFromAddrPort(peer)
	}
	return copy(b, buffer[:n]), from, nil
}
