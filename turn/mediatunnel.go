package turn

import (
	"encoding/binary"
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/tunnel"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// OpenTunnel is Deliver for a shard of this process's SFU, which then writes to the client itself. It
// returns nil if no allocation has the relayed address.
func (s *Server) OpenTunnel(relayed, from netip.AddrPort, senders *udp.Senders) tunnel.Tunnel {
	r := s.network.relays.find(relayKey{addr: relayed})
	if r == nil {
		s.counters.refused.Add(1)
		return nil
	}
	return &mediaTunnel{relayed: r, peer: from, senders: senders}
}

// mediaTunnel implements tunnel.Tunnel. It checks every datagram against the allocation, and caches only
// how the client's present address is reached.
type mediaTunnel struct {
	relayed *relayed
	peer    netip.AddrPort
	senders *udp.Senders

	client *source
	sender *udp.Socket // of the client's UDP port; may be nil
	stream *stream     // may be nil
	sent   Counters    // in this round
	header [maxDataHeaderSize]byte
}

func (t *mediaTunnel) Send(b []byte, bulk bool) bool {
	r := t.relayed
	if r.ended.Load() {
		return false
	}
	a, number := r.admitFromPeer(t.peer, len(b))
	if a == nil {
		return true
	}
	if at := a.at(); at != t.client {
		t.followClient(at)
	}
	t.sent.Packets, t.sent.Bytes = t.sent.Packets+1, t.sent.Bytes+uint64(len(b))
	if t.stream == nil && t.sender == nil {
		r.sendData(t.client, t.peer, number, b)
		return true
	}
	header, trailer := t.client.frameData(&t.header, t.peer, number, len(b))
	if t.stream != nil {
		t.stream.addFrame(bulk, header, b, trailer)
	} else {
		frame := append(t.sender.Reserve(len(header) + len(b) + len(trailer))[:0], header...)
		t.sender.Commit(len(append(append(frame, b...), trailer...)), t.client.path)
	}
	return true
}

func (t *mediaTunnel) followClient(at *source) {
	t.Flush()
	t.client, t.sender, t.stream = at, nil, nil
	switch port := at.port.(type) {
	case *udpListener:
		t.sender = t.senders.Find(port.socket)
	case *stream:
		t.stream = port
		port.queue.LimitDelay()
	}
}

func (t *mediaTunnel) Flush() (w tunnel.Written) {
	t.relayed.server.relayed.down.addMany(t.sent)
	if t.sender == nil {
		w = tunnel.Written{Datagrams: t.sent.Packets, Bytes: t.sent.Bytes, Deferred: t.stream != nil && t.stream.queue.Flush()}
	}
	t.sent = Counters{}
	return w
}

// relayToMedia is the tunnel.ChannelHandler of a UDP port. It takes ChannelData for the media port from a
// client that has not moved, which needs neither the listener's goroutine nor the offloader.
func (l *udpListener) relayToMedia(b []byte, from udp.Path) bool {
	k := fiveTuple{client: from.Remote, server: l.at}
	a := l.server.table.get(k)
	if a == nil || a.at().fiveTuple != k || len(b) < channelHeaderSize {
		return false
	}
	end := channelHeaderSize + int(binary.BigEndian.Uint16(b[2:]))
	to, bound := a.peerOf(binary.BigEndian.Uint16(b))
	if !bound || end > len(b) || a.rel.findRoute(to).route != routeMedia {
		return false
	}
	a.rel.relay(b[channelHeaderSize:end], to, false)
	return true
}
