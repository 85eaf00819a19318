package tunnel

import (
	"context"
	"encoding/binary"
	"net/netip"
	"sync"

	"github.com/sotto-edge/sotto/internal/net/sendqueue"
)

// ICETCP has a connection to each passive candidate that it sends to (RFC 6544). It implements sink.Tunnel.
type ICETCP struct {
	dial    Dial
	ctx     context.Context
	cancel  context.CancelFunc
	dialing sync.WaitGroup

	mu    sync.Mutex
	conns map[netip.AddrPort]*framedConn // nil until it is connected
}

type framedConn struct {
	in  frameReader
	out *sendqueue.Queue
}

// NewICETCP returns a tunnel without connections.
func NewICETCP(dial Dial) *ICETCP {
	t := &ICETCP{dial: dial, conns: map[netip.AddrPort]*framedConn{}}
	t.ctx, t.cancel = context.WithCancel(context.Background())
	return t
}

// Send drops a datagram while its connection is being opened, unless it is the first.
func (t *ICETCP) Send(b []byte, to netip.AddrPort) {
	t.mu.Lock()
	defer t.mu.Unlock()
	length := [2]byte{byte(len(b) >> 8), byte(len(b))} // RFC 4571 §2
	switch c, dialed := t.conns[to]; {
	case c != nil:
		c.out.Put(length[:], b)
	case !dialed && t.ctx.Err() == nil:
		t.conns[to] = nil
		first := append(length[:], b...)
		t.dialing.Go(func() { t.connect(to, first) })
	}
}

func (t *ICETCP) connect(to netip.AddrPort, first []byte) {
	conn, err := dialPolled(t.ctx, t.dial, "tcp", to.String())
	if err != nil {
		return // another candidate may be reachable
	}
	conn.polled = true
	c := &framedConn{out: sendqueue.New(conn, sendqueue.Config{})}
	c.in.from, c.in.measure = conn, func(header []byte) int { return 2 + int(binary.BigEndian.Uint16(header)) }
	c.out.Put(first)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.conns[to] = c
}

// Receive passes on the datagrams that have arrived.
func (t *ICETCP) Receive(take func(b []byte, from netip.AddrPort)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for from, c := range t.conns {
		for c != nil {
			frame, err := c.in.readFrame()
			if err != nil {
				break
			}
			take(frame[2:], from)
		}
	}
}

// Close closes the connections.
func (t *ICETCP) Close() error {
	t.mu.Lock()
	t.cancel()
	t.mu.Unlock()
	t.dialing.Wait()
	for _, c := range t.conns {
		if c != nil {
			_ = c.out.Close() // the server may have closed it
		}
	}
	return nil
}
