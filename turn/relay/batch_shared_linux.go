package relay

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"

	"golang.org/x/sys/unix"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Share lets flows of clients be relayed that speak to a port of somebody else's. What he hands over is read by the server's goroutine, which
// relays what belongs to a flow on its way; what peers send leaves by him.
func (e *Batch) Share(with Shared) (*Port, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.closed {
		return nil, net.ErrClosed
	}
	e.id++
	p := &Port{engine: e, id: e.id, local: with.LocalAddr(), shared: with}
	e.ports[anywhere(p.local)] = p
	e.readers = append(e.readers, &p.reading)
	return p, nil
}

// anywhere is how a port is known that is open at all addresses.
func anywhere(at netip.AddrPort) netip.AddrPort {
	if at.Addr().IsUnspecified() {
		return netip.AddrPortFrom(netip.Addr{}, at.Port())
	}
	return at
}

// port finds the one that a client speaks to, under the engine's lock.
func (e *Batch) port(server netip.AddrPort) *Port {
	if p := e.ports[server]; p != nil {
		return p
	}
	return e.ports[netip.AddrPortFrom(netip.Addr{}, server.Port())]
}

// carry relays ChannelData that has come by a shared port; false: it is the server's.
func (p *Port) carry(b []byte, from udp.Path) bool {
	if len(b) < headerSize || b[0]&0xC0 != 0x40 {
		return false
	}
	p.reading.Lock()
	defer p.reading.Unlock()
	w := p.engine.ways[keyOf(p.id, from.Remote, binary.BigEndian.Uint16(b))]
	end := headerSize + int(binary.BigEndian.Uint16(b[2:]))
	if w == nil || w.client != from || end > len(b) {
		return false
	}
	p.engine.single(w, end-headerSize, func() error { return w.peers.send(b[headerSize:end], &w.name, w.nameLen) })
	return true
}

// deliver gives the client of a shared port what a peer has sent.
func (s *shard) deliver(w *way, data, whole []byte) {
	if whole == nil {
		s.frame = append(append(s.frame[:0], 0, 0, 0, 0), data...)
		whole = s.frame
	}
	putHeader(whole, w.channel, len(data))
	s.engine.single(w, len(data), func() error { return w.port.shared.Write(whole, w.client) })
}

// single sends one packet of so many bytes of payload, and counts it before anybody can have it.
func (e *Batch) single(w *way, payload int, send func() error) {
	w.packets.Add(1)
	w.bytes.Add(uint64(payload))
	e.stats.relayed.Add(1)
	e.stats.sendCalls.Add(1)
	switch err := send(); {
	case err == nil:
	case errors.Is(err, unix.EAGAIN) || errors.Is(err, unix.ENOBUFS):
		e.stats.sendDrops.Add(1)
	default:
		e.stats.sendErrors.Add(1)
	}
}
