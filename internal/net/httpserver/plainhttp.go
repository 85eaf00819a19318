package httpserver

import (
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

const plainHTTPRemedy = `This port serves HTTPS, but the request was plain HTTP.

In a browser or a client, use https:// instead of http://.

A reverse proxy must also connect with HTTPS:
  nginx    proxy_pass https://HOST:PORT;
  Caddy    reverse_proxy https://HOST:PORT
  HAProxy  server sotto HOST:PORT ssl
The manual has complete examples: docs/operate/tls.md, "Reverse proxies".
`

// The rest of a request is discarded within these limits, because closing a socket with unread data
// resets the connection before the client has read the response (RFC 9112 §9.6).
const (
	lingerTime  = time.Second
	lingerBytes = 256 << 10
)

var errPlainHTTP = errors.New("plain HTTP request on an HTTPS port")

// RefusePlainHTTP wraps the TCP listener of a TLS server. A connection that starts with a plain HTTP
// request gets status 400 with the remedy, and its first read fails.
func RefusePlainHTTP(l net.Listener) net.Listener { return tlsOnlyListener{l} }

type tlsOnlyListener struct{ net.Listener }

// Accept implements net.Listener.
func (l tlsOnlyListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &tlsOnlyConn{Conn: c}, nil
}

type tlsOnlyConn struct {
	net.Conn
	checked bool
}

// Read implements net.Conn.
func (c *tlsOnlyConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if c.checked || n == 0 {
		return n, err
	}
	c.checked = true
	if b[0] < 'A' || b[0] > 'Z' { // neither TLS nor STUN starts with a letter
		return n, err
	}
	budget.Find(c).Settle() // the request may be longer than a handshake
	_ = c.SetDeadline(time.Now().Add(lingerTime))
	_, _ = fmt.Fprintf(c.Conn, "HTTP/1.0 400 Bad Request\r\nContent-Type: text/plain; charset=utf-8\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s",
		len(plainHTTPRemedy), plainHTTPRemedy)
	_, _ = io.CopyN(io.Discard, c.Conn, lingerBytes)
	return 0, errPlainHTTP
}

// Unwrap lets a sendqueue.Queue write to the socket.
func (c *tlsOnlyConn) Unwrap() net.Conn { return c.Conn }
