// Package reversehttp runs HTTP/2 over an established connection, so that the side that dialed can
// be the server. One side calls [Serve] and the other [Open]. Both detect a dead peer by pings.
//
// A process on another host gets its connections from a [Dialer]. The server checks them with an
// [Authenticator] and then calls [Accept].
package reversehttp

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/internal/version"
)

const (
	maxStreams   = 1024
	pingInterval = 10 * time.Second
)

// Conn is a connection that reports when it is closed.
type Conn struct {
	net.Conn
	abort     func() error
	closed    chan struct{}
	closeOnce sync.Once
}

// Wrap returns a Conn on a byte stream.
func Wrap(conn net.Conn) *Conn { return &Conn{Conn: conn, closed: make(chan struct{})} }

// wrapSocket returns a Conn on a WebSocket. Its Close skips the closing handshake, which would wait
// for an unreachable peer.
func wrapSocket(socket *websocket.Conn) *Conn {
	c := Wrap(websocket.NetConn(context.Background(), socket, websocket.MessageBinary))
	c.abort = socket.CloseNow
	return c
}

// Close implements net.Conn. It may be called twice.
func (c *Conn) Close() error {
	c.closeOnce.Do(func() {
		if c.abort != nil {
			_ = c.abort() // the peer may have closed it
		}
		_ = c.Conn.Close()
		close(c.closed)
	})
	return nil
}

// Closed returns a channel that is closed when the connection is.
func (c *Conn) Closed() <-chan struct{} { return c.closed }

func configureHTTP2() (*http.Protocols, *http.HTTP2Config) {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true) // the connection is local or runs over TLS
	return &protocols, &http.HTTP2Config{MaxConcurrentStreams: maxStreams, SendPingTimeout: pingInterval, PingTimeout: pingInterval}
}

// Serve serves one connection until it or the context ends.
func Serve(ctx context.Context, conn *Conn, handler http.Handler) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	server := &http.Server{Handler: version.Wrap(handler), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	server.Protocols, server.HTTP2 = configureHTTP2()
	_ = server.Serve(&singleListener{conn: conn}) // always net.ErrClosed
}

// ServeHTTP1 is Serve with HTTP/1.1, which a WebSocket needs. It is for a stream of ServeTunnel.
func ServeHTTP1(ctx context.Context, conn *Conn, handler http.Handler) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	server := &http.Server{Handler: version.Wrap(handler), ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	_ = server.Serve(&singleListener{conn: conn}) // always net.ErrClosed
}

// Open returns the client of a peer that calls Serve. Requests need the scheme http.
func Open(ctx context.Context, conn *Conn) (*http.ClientConn, error) {
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	transport.Protocols, transport.HTTP2 = configureHTTP2()
	return transport.NewClientConn(ctx, "http", "peer:80")
}

// singleListener yields one connection, and fails once that is closed.
type singleListener struct {
	conn     *Conn
	accepted bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if !l.accepted {
		l.accepted = true
		return l.conn, nil
	}
	<-l.conn.closed
	return nil, net.ErrClosed
}

func (l *singleListener) Close() error   { return l.conn.Close() }
func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
