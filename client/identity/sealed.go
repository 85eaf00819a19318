package identity

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/internal/chanclient"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/httptunnel"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

// Sealed is an http.RoundTripper that tunnels requests to an identity service through the secure
// channel, so that the appliance that relays them can neither read nor change them. It connects on
// the first request and reconnects as needed. Set its fields before first use; after that it is safe
// for concurrent use.
type Sealed struct {
	// Domain is the identity service's domain name.
	Domain string
	// Roots holds the CA certificates trusted for Domain. If nil, the system roots are used.
	Roots *x509.CertPool
	// Dial opens a connection to the service, usually link.Socket on a WebSocket to
	// wss://HOST/identity/DOMAIN.
	Dial func(context.Context) (link.Conn, error)
	// Suite is the cipher suite. The default is channel.Hybrid.
	Suite channel.Suite
	// Now returns the current time. The default is time.Now.
	Now func() time.Time

	connecting sync.Mutex // serializes connect
	mu         sync.Mutex
	session    *tunnel
}

type tunnel = chanclient.Session[httptunnel.Response]

// ErrLine is returned when the connection ends before the response arrives. The service may or may
// not have executed the request.
var ErrLine = errors.New("identity: connection closed")

// RoundTrip implements http.RoundTripper. It does not retry.
func (s *Sealed) RoundTrip(r *http.Request) (*http.Response, error) {
	request, err := httptunnel.FromHTTP(id.Secret(), r)
	if err != nil {
		return nil, err
	}
	plaintext, err := httptunnel.Text(request)
	if err != nil {
		return nil, err
	}
	session, err := s.connect(r.Context())
	if err != nil {
		return nil, err
	}
	response, err := session.Call(r.Context(), request.ID, plaintext)
	if err != nil {
		return nil, err
	}
	return response.HTTP(r), nil
}

// Close closes the connection and waits for its goroutine. A later request opens a new connection.
func (s *Sealed) Close() error {
	s.mu.Lock()
	session := s.session
	s.session = nil
	s.mu.Unlock()
	if session != nil {
		session.Close(ErrLine)
	}
	return nil
}

// connect returns the open session, or dials and opens one.
func (s *Sealed) connect(ctx context.Context) (*tunnel, error) {
	s.connecting.Lock()
	defer s.connecting.Unlock()
	s.mu.Lock()
	session := s.session
	s.mu.Unlock()
	if session != nil && session.Err() == nil {
		return session, nil
	}
	conn, err := s.Dial(ctx)
	if err != nil {
		return nil, fmt.Errorf("identity: dial: %w", err)
	}
	session, err = s.openSession(ctx, conn)
	if reset := (*chanclient.ResetError)(nil); errors.As(err, &reset) {
		return nil, errors.Join(fmt.Errorf("%w: %s", ErrLine, reset.Reason), conn.Close())
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("identity: %w", err), conn.Close())
	}
	s.mu.Lock()
	s.session = session
	s.mu.Unlock()
	return session, nil
}

// openSession authenticates the service and performs the handshake.
func (s *Sealed) openSession(ctx context.Context, conn link.Conn) (*tunnel, error) {
	now := time.Now
	if s.Now != nil {
		now = s.Now
	}
	peer, err := chanclient.FetchPeer(ctx, conn, channel.Trust{Service: channel.ServiceIdentity, Domain: s.Domain, Roots: s.Roots}, now)
	if err != nil {
		return nil, err
	}
	return chanclient.Open(ctx, conn, peer, chanclient.Config[httptunnel.Response]{
		Suite: s.Suite,
		Decode: func(plaintext []byte) (string, httptunnel.Response, error) {
			response, err := httptunnel.ParseResponse(plaintext)
			return response.ID, response, err
		},
		WrapError: func(error) error { return ErrLine },
	})
}
