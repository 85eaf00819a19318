package client

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"github.com/pion/stun/v4"
)

// queuedTCPFrames bounds the packets that wait for one connection. Further ones are dropped.
const queuedTCPFrames = 2048

// tcpMux implements active ICE-TCP (RFC 6544) as an ice.UDPMux. pion's own implementation fails writes
// after a connection is reset, upon which SCTP closes DTLS although ICE is about to select another
// pair. Here such packets are lost, as they are over UDP.
type tcpMux struct{}

// disguiseTCPCandidates returns an offer in which the TCP candidates replace the UDP ones.
func disguiseTCPCandidates(offer string) string {
	var out strings.Builder
	for line := range strings.Lines(offer) {
		if !strings.HasPrefix(line, "a=candidate:") {
			out.WriteString(line)
		} else if fields := strings.Fields(line); len(fields) >= 8 && strings.EqualFold(fields[2], "tcp") {
			fields[2] = "udp"
			out.WriteString(strings.Join(fields[:8], " ") + "\r\n")
		}
	}
	return out.String()
}

// GetListenAddresses returns a placeholder for each address family. The server ignores a client's
// candidates.
func (tcpMux) GetListenAddresses() []net.Addr {
	return []net.Addr{&net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 9}, &net.UDPAddr{IP: net.IPv6loopback, Port: 9}}
}

// GetConn returns the socket of a local candidate, which the agent closes when it restarts or ends.
func (tcpMux) GetConn(_ string, local net.Addr) (net.PacketConn, error) {
	c := &tcpPacketConn{local: local, received: make(chan tcpPacket), queues: map[netip.AddrPort]chan []byte{}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c, nil
}

// RemoveConnByUfrag implements ice.UDPMux.
func (tcpMux) RemoveConnByUfrag(string) {}

// Close implements ice.UDPMux.
func (tcpMux) Close() error { return nil }

type tcpPacket struct {
	data []byte
	from net.Addr
}

// tcpPacketConn has one TCP connection for each remote address, framed as in RFC 4571 §2. It ignores
// deadlines: Close ends a read, and a write never blocks.
type tcpPacketConn struct {
	local    net.Addr
	received chan tcpPacket
	ctx      context.Context
	cancel   context.CancelFunc
	work     sync.WaitGroup

	mu     sync.Mutex
	queues map[netip.AddrPort]chan []byte
}

// WriteTo queues a packet. Only a STUN message opens a connection.
func (c *tcpPacketConn) WriteTo(packet []byte, addr net.Addr) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	remote, ok := addr.(*net.UDPAddr)
	if !ok || c.ctx.Err() != nil {
		return 0, net.ErrClosed
	}
	key := netip.AddrPortFrom(remote.AddrPort().Addr().Unmap(), remote.AddrPort().Port())
	if c.queues[key] == nil && stun.IsMessage(packet) {
		queue := make(chan []byte, queuedTCPFrames)
		c.queues[key] = queue
		c.work.Go(func() {
			c.runConnection(remote, queue)
			c.mu.Lock()
			defer c.mu.Unlock()
			delete(c.queues, key)
		})
	}
	header := binary.BigEndian.AppendUint16(make([]byte, 0, 2+len(packet)), uint16(len(packet)))
	select {
	case c.queues[key] <- append(header, packet...):
	default:
	}
	return len(packet), nil
}

// runConnection returns when the connection fails, which ICE detects by its checks.
func (c *tcpPacketConn) runConnection(remote net.Addr, queue <-chan []byte) {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", remote.String())
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	c.work.Go(func() {
		defer cancel()
		c.readFrames(bufio.NewReader(conn), remote)
	})
	for err == nil {
		select {
		case frame := <-queue:
			_, err = conn.Write(frame)
		case <-ctx.Done():
			return
		}
	}
}

func (c *tcpPacketConn) readFrames(r io.Reader, remote net.Addr) {
	var length uint16
	for binary.Read(r, binary.BigEndian, &length) == nil {
		data := make([]byte, length)
		if _, err := io.ReadFull(r, data); err != nil {
			return
		}
		select {
		case c.received <- tcpPacket{data, remote}:
		case <-c.ctx.Done():
			return
		}
	}
}

// ReadFrom implements net.PacketConn.
func (c *tcpPacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-c.received:
		return copy(b, p.data), p.from, nil
	case <-c.ctx.Done():
		return 0, nil, net.ErrClosed
	}
}

// Close closes all connections and waits for their goroutines.
func (c *tcpPacketConn) Close() error {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.work.Wait()
	return nil
}

// LocalAddr implements net.PacketConn.
func (c *tcpPacketConn) LocalAddr() net.Addr { return c.local }

// SetDeadline implements net.PacketConn.
func (*tcpPacketConn) SetDeadline(time.Time) error { return nil }

// SetReadDeadline implements net.PacketConn.
func (*tcpPacketConn) SetReadDeadline(time.Time) error { return nil }

// SetWriteDeadline implements net.PacketConn.
func (*tcpPacketConn) SetWriteDeadline(time.Time) error { return nil }
