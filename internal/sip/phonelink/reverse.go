package phonelink

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"sync"

	"github.com/coder/websocket"
)

// maxStreams bounds the ringing calls and admin requests of one link.
const maxStreams = 1024

// socketConn is a WebSocket as a byte stream.
type socketConn struct {
	net.Conn
	socket    *websocket.Conn
	closed    chan struct{}
	closeOnce sync.Once
}

func newSocketConn(socket *websocket.Conn) *socketConn {
	return &socketConn{Conn: websocket.NetConn(context.Background(), socket, websocket.MessageBinary), socket: socket, closed: make(chan struct{})}
}

// Close skips the closing handshake, which would wait for an unreachable peer.
func (c *socketConn) Close() error {
	c.closeOnce.Do(func() {
		_ = c.socket.CloseNow()
		_ = c.Conn.Close() // releases its timers
		close(c.closed)
	})
	return nil
}

func configureHTTP2() (*http.Protocols, *http.HTTP2Config) {
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true) // the WebSocket runs over TLS
	return &protocols, &http.HTTP2Config{MaxConcurrentStreams: maxStreams, SendPingTimeout: pingInterval, PingTimeout: pingInterval}
}

// serveHTTP2 serves one connection until it or the context ends.
func serveHTTP2(ctx context.Context, conn *socketConn, handler http.Handler) {
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	server := &http.Server{Handler: handler, ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)}
	server.Protocols, server.HTTP2 = configureHTTP2()
	_ = server.Serve(&singleListener{conn: conn}) // always net.ErrClosed
}

// openHTTP2 is the client of serveHTTP2.
func openHTTP2(ctx context.Context, conn *socketConn) (*http.ClientConn, error) {
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
	transport.Protocols, transport.HTTP2 = configureHTTP2()
	return transport.NewClientConn(ctx, "http", "gateway:80")
}

// singleListener yields one connection, and fails once that is closed.
type singleListener struct {
	conn     *socketConn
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
