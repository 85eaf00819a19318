// Package httpserver builds the HTTP servers of the appliance, the KMS and the identity service, so
// that their timeouts and limits are set in one place. On all of them:
//   - request headers must arrive within 10 s;
//   - a request body may pause for 15 s and must average 500 bytes/s;
//   - a response is aborted when a write makes no progress for 60 s;
//   - the time a handler takes is not limited, so event streams and long downloads work, and a
//     hijacked connection (WebSocket) has no deadline.
//
// A TCP listener from [Limiter.Wrap] also limits the connections of each source. If a connection is in
// a memory budget (internal/net/budget), so is each of its requests.
package httpserver

import (
	"context"
	"crypto/tls"
	"errors"
	stdlog "log"
	"log/slog"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/tcpmux"
)

const (
	headerTimeout = 10 * time.Second
	// bodyTimeout is the waiting time that a request body starts with and can save up. Every
	// minBodyRate bytes received earn one second back.
	bodyTimeout  = 15 * time.Second
	minBodyRate  = 500
	writeTimeout = 60 * time.Second
	// writeChunk is the most that is written under one deadline.
	writeChunk = 32 << 10
	// idleTimeout is short because the web client keeps a WebSocket, and an idle HTTP connection
	// costs twice as much.
	idleTimeout        = 30 * time.Second
	serviceIdleTimeout = time.Minute
	maxHeaderBytes     = 16 << 10
	// The least that RFC 9113 §6.5.2 recommends and allows. net/http allocates a frame's announced size.
	maxStreams    = 100
	maxFrameBytes = 16 << 10
)

// Timeouts counts requests that were aborted because the client stalled.
type Timeouts struct {
	Body, Write atomic.Uint64
}

// Certificate is the source of a server's certificate.
type Certificate interface {
	// TLSConfig returns a new configuration whose GetCertificate presents the current certificate.
	TLSConfig() *tls.Config
}

// Server is an HTTPS server of the appliance with its listener.
type Server struct {
	listener net.Listener // of TLS connections
	http     *http.Server
	tls      *tls.Config // of the listener; nil on a shared port
}

// TLSConfig returns the TLS configuration of the HTTPS port.
func TLSConfig(cert Certificate) *tls.Config {
	c := cert.TLSConfig()
	c.NextProtos = []string{"h2", "http/1.1"}
	return c
}

// OnMux returns a server for the HTTP connections of a shared TCP port.
func OnMux(mux *tcpmux.Mux, h http.Handler, timeouts *Timeouts, log *slog.Logger) *Server {
	return &Server{streamListener{mux.Web}, newHTTPServer(h, idleTimeout, timeouts, log), nil}
}

// OnListener returns a server for a TCP port of its own.
func OnListener(l net.Listener, cert Certificate, h http.Handler, timeouts *Timeouts, log *slog.Logger) *Server {
	config := TLSConfig(cert)
	return &Server{streamListener{tls.NewListener(RefusePlainHTTP(l), config)}, newHTTPServer(h, idleTimeout, timeouts, log), config}
}

func newHTTPServer(h http.Handler, idle time.Duration, timeouts *Timeouts, log *slog.Logger) *http.Server {
	server := &http.Server{
		Handler:           withDeadlines(h, timeouts),
		ReadHeaderTimeout: headerTimeout,
		// "OPTIONS *" would otherwise read a body outside the budget.
		DisableGeneralOptionsHandler: true,
		// These two bound the requests that net/http answers itself, such as malformed ones.
		// withDeadlines replaces them for all others.
		ReadTimeout:    bodyTimeout,
		WriteTimeout:   writeTimeout,
		IdleTimeout:    idle,
		MaxHeaderBytes: maxHeaderBytes,
		HTTP2:          &http.HTTP2Config{WriteByteTimeout: writeTimeout, MaxConcurrentStreams: maxStreams, MaxReadFrameSize: maxFrameBytes},
		ConnContext:    storeConn,
		ConnState: func(c net.Conn, state http.ConnState) {
			settleConn(c, state)
			limitIdleTime(c, state, idle)
		},
		ErrorLog: stdlog.New(errorLog{log}, "", 0),
	}
	disableHTTP2IdleTimer(server)
	return server
}

// Addr returns the listener's address.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Serve serves until Close.
func (s *Server) Serve(context.Context) error {
	return ignoreClosed(s.http.Serve(s.listener))
}

// Close waits for active requests until the context ends, then aborts them. It also closes the
// listener of a server that never served.
func (s *Server) Close(ctx context.Context) error {
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close()
	}
	if closeErr := s.listener.Close(); closeErr != nil && !errors.Is(closeErr, net.ErrClosed) {
		err = errors.Join(err, closeErr)
	}
	return err
}

// Service returns a task that serves plain HTTP for the KMS or the identity service until its
// context ends.
func Service(l net.Listener, h http.Handler, log *slog.Logger) func(context.Context) error {
	server := newHTTPServer(h, serviceIdleTimeout, new(Timeouts), log)
	return func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ignoreClosed(server.Serve(streamListener{l}))
	}
}

func ignoreClosed(err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
