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

// Any frame can make net/http queue a reply, of which that to a PING is the longest.
const (
	replyCost  = 128
	replyBytes = 17
	maxReplies = 10_000 // net/http then closes the connection
)

// streamListener charges the connections of a budget for their HTTP/2 streams, and ends idle ones.
type streamListener struct{ net.Listener }

// Accept implements net.Listener.
func (l streamListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if secure, ok := c.(*tls.Conn); ok {
		return &streamConn{Conn: secure, counted: budget.Find(c), frames: frameScanner{skip: prefaceBytes}}, nil
	}
	return c, err
}

// streamConn is charged for each stream from its HEADERS frame until its handler opens an account.
// net/http starts a hundred goroutines from one TLS record before any of them has run, and it answers a
// malformed request itself, in a goroutine that waits for the client's window. It is also charged for
// each frame until it has written enough to answer it.
type streamConn struct {
	*tls.Conn
	counted *budget.Conn
	http2   bool
	frames  frameScanner
	goAway  []byte // what remains of the frame that ends an idle connection

	mu               sync.Mutex
	streams, replies int // that are charged
}

// HandshakeContext is called by net/http before it reads.
func (c *streamConn) HandshakeContext(ctx context.Context) error {
	err := c.Conn.HandshakeContext(ctx)
	c.http2 = c.ConnectionState().NegotiatedProtocol == "h2"
	return err
}

// Read implements net.Conn. It fails after an eviction, although TLS may have buffered more frames.
func (c *streamConn) Read(p []byte) (int, error) {
	if !c.http2 {
		return c.Conn.Read(p)
	}
	n, err := c.readFrames(p)
	if c.charge(c.frames.countFrames(p[:n])); c.counted.IsClosed() {
		return 0, errEvicted
	}
	return n, err
}

// Write implements net.Conn.
func (c *streamConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if c.http2 {
		c.charge(0, -n/replyBytes)
	}
	return n, err
}

// charge refunds negative numbers.
func (c *streamConn) charge(streams, replies int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	streams = min(max(streams, -c.streams), maxStreams-c.streams)
	replies = min(max(replies, -c.replies), maxReplies-c.replies)
	c.streams, c.replies = c.streams+streams, c.replies+replies
	if bytes := streams*requestCost + replies*replyCost; bytes != 0 {
		c.counted.Charge(bytes)
	}
}

// refundStreams does nothing for a connection of another type.
func refundStreams(c net.Conn, n int) {
	if s, ok := c.(*streamConn); ok {
		s.charge(-n, 0)
	}
}

// frameScanner follows the boundaries of HTTP/2 frames.
type frameScanner struct {
	skip   int // bytes before the next header
	header [frameHeaderBytes]byte
	filled int
}

// countFrames returns how many HEADERS frames, and how many frames in all, begin in the next input.
func (s *frameScanner) countFrames(input []byte) (headers, all int) {
	for len(input) > s.skip {
		n := copy(s.header[s.filled:], input[s.skip:])
		input, s.skip = input[s.skip+n:], 0
		if s.filled += n; s.filled == frameHeaderBytes {
			s.skip, s.filled = int(s.header[0])<<16|int(s.header[1])<<8|int(s.header[2]), 0
			if all++; s.header[3] == headersFrame {
				headers++
			}
		}
	}
	s.skip -= len(input)
	return headers, all
}
