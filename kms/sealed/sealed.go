// Package sealed implements a request/response server on the secure channel (docs/reference/kms-protocol.md
// §3) that does not authenticate clients: each message carries its own credentials. The identity
// service is reached this way.
//
// Create a Server with New and call Serve for each connection. A connection has one session.
//
// Guarantees:
//   - Config.Answer receives only messages that the client sealed, each once.
//   - A response goes only to the client that sent the request.
//   - Connections, session lifetime and pending requests are bounded.
package sealed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/internal/chanserver"
	"github.com/sotto-edge/sotto/kms/link"
)

// Config configures a Server. Defaults are in brackets.
type Config struct {
	// Answer returns the response to a message. It is called concurrently. The server zeroizes both
	// the message and the response afterwards.
	Answer func(ctx context.Context, text []byte) []byte
	// Session is the maximum lifetime of a connection and its session. [1 h]
	Session time.Duration
	// Idle is the read timeout after the handshake. [10 min]
	Idle time.Duration
	// Handshake is the read timeout before the handshake. [10 s]
	Handshake time.Duration
	// Connections is the maximum number of connections. [10 000]
	Connections int
	// Pending is the maximum number of concurrent requests per session. [16]
	Pending int
	// Log receives a warning for each frame that fails to decrypt. [discard]
	Log *slog.Logger
}

// Server serves connections. It is safe for concurrent use.
type Server struct {
	cfg     Config
	channel *chanserver.Server
}

// New returns a server with the given identities, newest first.
func New(cfg Config, identities ...*channel.Identity) (*Server, error) {
	if cfg.Answer == nil {
		return nil, errors.New("sealed: Config.Answer is required")
	}
	cfg.Session = cmp.Or(cfg.Session, time.Hour)
	cfg.Idle = cmp.Or(cfg.Idle, 10*time.Minute)
	cfg.Handshake = cmp.Or(cfg.Handshake, 10*time.Second)
	s := &Server{cfg: cfg, channel: chanserver.New(chanserver.Config{MaxConnections: cfg.Connections, MaxPending: cfg.Pending, Log: cfg.Log})}
	return s, s.SetIdentities(identities...)
}

// SetIdentities replaces the server's identities. Open sessions are not affected.
func (s *Server) SetIdentities(identities ...*channel.Identity) error {
	if err := s.channel.SetIdentities(identities...); err != nil {
		return fmt.Errorf("sealed: %w", err)
	}
	return nil
}

// Serve answers requests until the connection fails, ctx ends or the client violates the protocol.
// It then waits for pending requests and closes conn.
func (s *Server) Serve(ctx context.Context, conn link.Conn) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Session)
	defer cancel()
	s.channel.Serve(ctx, conn, func(c *chanserver.Conn) chanserver.Handler { return handler{&s.cfg, c} })
}

type connKey struct{}

// NoteCredential reports that the message which Config.Answer got with ctx has a valid credential of an
// account. The relay then no longer counts the connection as a stranger's. With another context it does
// nothing.
func NoteCredential(ctx context.Context, account string) {
	if c, ok := ctx.Value(connKey{}).(*chanserver.Conn); ok {
		c.NoteCredential(account)
	}
}

// handler implements chanserver.Handler for one connection.
type handler struct {
	cfg  *Config
	conn *chanserver.Conn
}

func (h handler) ReadTimeout() time.Duration {
	if _, ok := h.conn.Session(); ok {
		return h.cfg.Idle
	}
	return h.cfg.Handshake
}

// CheckFrame allows only Data frames after the handshake.
func (h handler) CheckFrame(_ context.Context, frame []byte) *chanserver.Rejection {
	if _, ok := h.conn.Session(); ok && channel.KindOf(frame) != channel.KindData {
		return h.conn.Reject(channel.ReasonRefused)
	}
	return nil
}

func (h handler) HandleMessage(ctx context.Context, plaintext []byte) bool {
	return h.conn.Go(ctx, func() bool {
		response := h.cfg.Answer(context.WithValue(ctx, connKey{}, h.conn), plaintext)
		clear(plaintext)
		return h.conn.Send(ctx, response) == nil
	})
}

func (handler) SessionStarted(channel.Suite, []byte) {}

func (handler) SessionEnded() {}
