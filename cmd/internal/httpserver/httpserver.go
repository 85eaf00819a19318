// Package httpserver builds the HTTP servers of the appliance, the KMS and the identity service, so
// that their timeouts and limits are set in one place.
package httpserver

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/tcpmux"
)

// Server is an HTTPS server of the appliance with its listener.
type Server struct {
	listener    net.Listener
	listenerTLS bool // the listener's connections have completed the TLS handshake
	http        *http.Server
}

// TLSConfig returns the TLS configuration of the HTTPS port.
func TLSConfig(cert *tlscert.Source) *tls.Config {
	c := cert.TLSConfig()
	c.NextProtos = []string{"h2", "http/1.1"}
	return c
}

// OnMux returns a server for the HTTP connections of a shared TCP port.
func OnMux(mux *tcpmux.Mux, cert *tlscert.Source, h http.Handler, log *slog.Logger) *Server {
	s := newServer(cert, withTLSState(h), log)
	s.listener, s.listenerTLS, s.http.TLSConfig = mux.Web, true, TLSConfig(cert)
	s.http.ConnContext = func(ctx context.Context, c net.Conn) context.Context { return context.WithValue(ctx, connKey{}, c) }
	return s
}

type connKey struct{}

// withTLSState fills in Request.TLS when the TCP mux, not the HTTP server, terminated TLS.
func withTLSState(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c, ok := r.Context().Value(connKey{}).(interface{ ConnectionState() tls.ConnectionState }); ok && r.TLS == nil {
			state := c.ConnectionState()
			r.TLS = &state
		}
		h.ServeHTTP(w, r)
	})
}

// Listen returns a server with a TCP port of its own.
func Listen(addr string, cert *tlscert.Source, h http.Handler, log *slog.Logger) (*Server, error) {
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	s := newServer(cert, h, log)
	s.listener = l
	return s, nil
}

func newServer(cert *tlscert.Source, h http.Handler, log *slog.Logger) *Server {
	return &Server{http: &http.Server{
		Handler:           h,
		TLSConfig:         cert.TLSConfig(),
		ReadHeaderTimeout: 10 * time.Second,
		IdleTimeout:       30 * time.Second, // the web client keeps a WebSocket; an idle HTTP connection costs twice as much
		MaxHeaderBytes:    16 << 10,
		// Mostly TLS handshakes aborted by scanners, or by browsers that reject the certificate.
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}}
}

// Addr returns the listener's address.
func (s *Server) Addr() net.Addr { return s.listener.Addr() }

// Serve serves until Close.
func (s *Server) Serve(context.Context) error {
	if s.listenerTLS {
		return ignoreClosed(s.http.Serve(s.listener))
	}
	return ignoreClosed(s.http.ServeTLS(s.listener, "", ""))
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
	server := newServiceServer(h, log)
	return func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ignoreClosed(server.Serve(l))
	}
}

// ServiceTLS is like Service, for HTTPS with the certificate and key in the given files.
func ServiceTLS(l net.Listener, certFile, keyFile string, h http.Handler, log *slog.Logger) func(context.Context) error {
	server := newServiceServer(h, log)
	return func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { _ = server.Close() })()
		return ignoreClosed(server.ServeTLS(l, certFile, keyFile))
	}
}

func newServiceServer(h http.Handler, log *slog.Logger) *http.Server {
	return &http.Server{
		Handler: h, ReadHeaderTimeout: 10 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
		ErrorLog: slog.NewLogLogger(log.Handler(), slog.LevelDebug),
	}
}

func ignoreClosed(err error) error {
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
