package httpserver

import (
	"context"
	"crypto/tls"
	"net"
	"runtime"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

// pacingListener paces the HTTP/2 connections of a budget.
type pacingListener struct{ net.Listener }

// Accept implements net.Listener.
func (l pacingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if secure, ok := c.(*tls.Conn); ok && budget.Find(c) != nil {
		return &pacedConn{Conn: secure}, nil
	}
	return c, err
}

// pacedConn lets other goroutines run between HTTP/2 frames. A request is charged only once its
// handler runs, and net/http would otherwise turn one TLS record from each of thousands of connections
// into a hundred handlers each before any of them has run.
type pacedConn struct {
	*tls.Conn
	http2 bool
}

// HandshakeContext is called by net/http before it reads.
func (c *pacedConn) HandshakeContext(ctx context.Context) error {
	err := c.Conn.HandshakeContext(ctx)
	c.http2 = c.ConnectionState().NegotiatedProtocol == "h2"
	return err
}

// Read implements net.Conn.
func (c *pacedConn) Read(p []byte) (int, error) {
	if c.http2 {
		runtime.Gosched()
	}
	return c.Conn.Read(p)
}
