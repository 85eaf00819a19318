package httpserver

import (
	"context"
	"crypto/tls"
	"net"
	"sync"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

// The connection preface and the frame header of HTTP/2 (RFC 9113 §3.4, §4.1 and §6.2).
const (
	prefaceBytes     = 24
	frameHeaderBytes = 9
	headersFrame     = 1
)

// streamListener charges the connections of a budget for their HTTP/2 streams.
type streamListener struct{ net.Listener }

// Accept implements net.Listener.
func (l streamListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if secure, ok := c.(*tls.Conn); ok && budget.Find(c).IsCounted() {
		return &streamConn{Conn: secure, counted: budget.Find(c), frames: frameScanner{skip: prefaceBytes}}, nil
	}
	return c, err
}

// streamConn is charged for each stream from its HEADERS frame until its handler opens an account.
// net/http starts a hundred goroutines from one TLS record before any of them has run, and it answers a
// malformed request itself, in a goroutine that waits for the client's window.
type streamConn struct {
	*tls.Conn
	counted *budget.Conn
	http2   bool
	frames  frameScanner

	mu      sync.Mutex
	streams int // that are charged
}

// HandshakeContext is called by net/http before it reads.
func (c *streamConn) HandshakeContext(ctx context.Context) error {
	err := c.Conn.HandshakeContext(ctx)
	c.http2 = c.ConnectionState().NegotiatedProtocol == "h2"
	return err
}

// Read implements net.Conn. It fails after an eviction, although TLS may have buffered more frames.
func (c *streamConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.http2 && !c.chargeStreams(c.frames.countHeaders(p[:n])) {
		return 0, errEvicted
	}
	return n, err
}

// chargeStreams refunds if n is negative. It reports false if the connection has been closed.
func (c *streamConn) chargeStreams(n int) bool {
	if n != 0 {
		c.mu.Lock()
		n = min(max(n, -c.streams), maxStreams-c.streams)
		c.streams += n
		c.counted.Charge(n * requestCost)
		c.mu.Unlock()
	}
	return !c.counted.IsClosed()
}

// refundStreams does nothing for a connection of another type.
func refundStreams(c net.Conn, n int) {
	if s, ok := c.(*streamConn); ok {
		s.chargeStreams(-n)
	}
}

// frameScanner follows the boundaries of HTTP/2 frames.
type frameScanner struct {
	skip   int // bytes before the next header
	header [frameHeaderBytes]byte
	filled int
}

// countHeaders returns how many HEADERS frames begin in the next input.
func (s *frameScanner) countHeaders(input []byte) (count int) {
	for len(input) > s.skip {
		n := copy(s.header[s.filled:], input[s.skip:])
		input, s.skip = input[s.skip+n:], 0
		if s.filled += n; s.filled == frameHeaderBytes {
			s.skip, s.filled = int(s.header[0])<<16|int(s.header[1])<<8|int(s.header[2]), 0
			if s.header[3] == headersFrame {
				count++
			}
		}
	}
	s.skip -= len(input)
	return count
}
