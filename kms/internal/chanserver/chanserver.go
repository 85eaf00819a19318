// Package chanserver implements the server side of the secure channel (docs/reference/kms-protocol.md §3).
//
// Create a Server with New and call Serve for each connection. A Handler supplies the application
// protocol: its timeouts, the frames it allows and the meaning of a message.
//
// Guarantees:
//   - A Handler receives only messages that the client sealed, each once and in order.
//   - Connections, concurrent handshakes and pending requests per connection are bounded.
//   - Session keys are zeroized when the session ends, after its last request has returned.
package chanserver

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

// Handler is the application protocol of one connection. Its methods are called from the goroutine
// that runs Serve.
type Handler interface {
	// ReadTimeout returns how long to wait for the next frame.
	ReadTimeout() time.Duration
	// CheckFrame is called before each frame is processed, and returns nil to allow it. An allowed
	// Open frame replaces the current session. A Data frame without a session is always rejected.
	CheckFrame(ctx context.Context, frame []byte) *Rejection
	// SessionStarted is called after a handshake, before the client is answered. The Handler owns
	// the channel binding.
	SessionStarted(suite channel.Suite, binding []byte)
	// HandleMessage processes a decrypted message and reports whether to keep the connection open.
	// The Handler owns plaintext and must zeroize it.
	HandleMessage(ctx context.Context, plaintext []byte) bool
	// SessionEnded is called once for each started session, after its last request has returned.
	SessionEnded()
}

// Rejection is the Reset frame that answers a frame in place of processing it.
type Rejection struct {
	Session  channel.ID
	Reason   channel.Reason
	KeepOpen bool // continue to read from the connection
}

// Config configures a Server.
type Config struct {
	MaxConnections int          // default 10 000
	MaxPending     int          // concurrent requests per connection; default 16
	ResetOnTimeout bool         // send a Reset frame (expired) before closing on a read timeout
	Log            *slog.Logger // default: discard
}

// Stats holds the number of open connections and the totals since New.
type Stats struct {
	Connections int
	Handshakes  int64
	Resets      int64
}

// Server serves secure-channel connections. It is safe for concurrent use.
type Server struct {
	cfg             Config
	identities      atomic.Pointer[[]*channel.Identity]
	connectionSlots chan struct{}
	handshakeSlots  chan struct{}
	notices         noticeCounts

	handshakes, resets atomic.Int64
}

// New returns a Server. SetIdentities must succeed before the first call of Serve.
func New(cfg Config) *Server {
	if cfg.MaxConnections == 0 {
		cfg.MaxConnections = 10_000
	}
	if cfg.MaxPending == 0 {
		cfg.MaxPending = 16
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Server{
		cfg:             cfg,
		connectionSlots: make(chan struct{}, max(cfg.MaxConnections, 0)),
		handshakeSlots:  make(chan struct{}, runtime.GOMAXPROCS(0)),
		notices:         noticeCounts{byAccount: map[string]int{}},
	}
}

// SetIdentities replaces the server's identities. The first is advertised; the others are accepted
// from clients that have cached them. Open sessions are not affected.
func (s *Server) SetIdentities(identities ...*channel.Identity) error {
	if len(identities) == 0 {
		return errors.New("at least one identity is required")
	}
	s.identities.Store(&identities)
	return nil
}

// Stats returns the current statistics.
func (s *Server) Stats() Stats {
	return Stats{Connections: len(s.connectionSlots), Handshakes: s.handshakes.Load(), Resets: s.resets.Load()}
}

// Serve processes frames until the connection fails, ctx ends or the client violates the protocol.
// It then waits for pending requests and closes transport. At the connection limit it sends a Reset
// frame (busy) and does not call newHandler.
func (s *Server) Serve(ctx context.Context, transport link.Conn, newHandler func(*Conn) Handler) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer func() { _ = transport.Close() }()
	c := &Conn{server: s, transport: transport, cancel: cancel, requestSlots: make(chan struct{}, s.cfg.MaxPending)}
	select {
	case s.connectionSlots <- struct{}{}:
		defer func() { <-s.connectionSlots }()
	default:
		c.sendReset(ctx, channel.ID{}, channel.ReasonBusy)
		return
	}
	c.handler = newHandler(c)
	defer func() {
		cancel()
		if c.endSession(); c.noticed != nil {
			s.notices.release(*c.noticed)
		}
	}()
	c.readLoop(ctx)
}
