package httpserver

import (
	"context"
	"errors"
	"net"
	"net/http"
	"os"
	"time"
)

// goAwayFrame is a GOAWAY without an error (RFC 9113 §6.8).
const goAwayFrame = "\x00\x00\x08\x07\x00\x00\x00\x00\x00" + "\x00\x00\x00\x00\x00\x00\x00\x00"

// disableHTTP2IdleTimer leaves idle HTTP/2 connections to limitIdleTime. net/http restarts its own timer
// when a connection ends with open streams. The timer then keeps all of that connection's memory, outside
// any budget, until it expires. Serve copies IdleTimeout for HTTP/2 before it calls BaseContext.
func disableHTTP2IdleTimer(server *http.Server) {
	idle := server.IdleTimeout
	server.IdleTimeout = -1
	server.BaseContext = func(net.Listener) context.Context {
		server.IdleTimeout = idle
		return context.Background()
	}
}

// limitIdleTime is part of the ConnState hook. It gives an HTTP/2 connection without streams a read deadline.
func limitIdleTime(c net.Conn, state http.ConnState, idle time.Duration) {
	if s, ok := c.(*streamConn); ok && s.http2 {
		var deadline time.Time
		if state == http.StateIdle {
			deadline = time.Now().Add(idle)
		}
		_ = s.SetReadDeadline(deadline) // fails only if it is closed
	}
}

// readFrames turns that deadline into a GOAWAY from the client. net/http answers it with its own, so the
// client knows which of its requests it can repeat.
func (c *streamConn) readFrames(p []byte) (int, error) {
	if len(c.goAway) == 0 {
		n, err := c.Conn.Read(p)
		if n > 0 || !errors.Is(err, os.ErrDeadlineExceeded) || !c.frames.isBetweenFrames() {
			return n, err
		}
		c.goAway = []byte(goAwayFrame)
		_ = c.SetReadDeadline(time.Now().Add(writeTimeout)) // fails only if it is closed
	}
	n := copy(p, c.goAway)
	c.goAway = c.goAway[n:]
	return n, nil
}

func (s *frameScanner) isBetweenFrames() bool { return s.skip == 0 && s.filled == 0 }
