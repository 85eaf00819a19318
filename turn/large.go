package turn

import (
	"net"
	"net/netip"
	"runtime"

	"github.com/sotto-edge/sotto/internal/net/stun"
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

// readFitting reads the next datagram that fits b. It delivers larger ones to the client itself, and
// also those of other nodes' media ports, which have priorities.
func (p *peers) readFitting(b []byte) (int, net.Addr, error) {
	if p.buffer == nil {
		p.buffer = offheap.Bytes(p, maxDatagram) // only the pages that datagrams reach take memory
	}
	for {
		n, from, err := p.PacketConn.ReadFrom(p.buffer)
		if err != nil {
			return 0, nil, err
		}
		sender := addrPort(from)
		if peer := p.translateSource(sender); peer != sender {
			from = net.UDPAddrFromAddrPort(peer)
		}
		if n <= len(b) && !p.server.network.topology.Load().isNodeMedia(addrPort(from)) {
			n = copy(b, p.buffer[:n])
			runtime.KeepAlive(p) // the owner of the buffer
			return n, from, nil
		}
		p.deliver(addrPort(from), p.buffer[:n])
	}
}
