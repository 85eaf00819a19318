package identity_test

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/httptunnel"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/sealed"
)

// startSealed returns a transport to a server whose sessions last a minute. The server answers
// GET /DURATION with DURATION after that long.
func startSealed(t *testing.T) (transport *identity.Sealed, dials *int) {
	t.Helper()
	const domain = "example.org"
	from, until := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	chain, signer, err := channel.SelfSigned(domain, from, until)
	if err != nil {
		t.Fatal(err)
	}
	id, err := channel.NewIdentity(channel.IdentityConfig{
		Service: channel.ServiceIdentity, Domain: domain, Seed: token.NewSeed(), Chain: chain, Signer: signer, From: from, Until: until,
	})
	if err != nil {
		t.Fatal(err)
	}
	root, err := x509.ParseCertificate(chain[0])
	if err != nil {
		t.Fatal(err)
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		delay, err := time.ParseDuration(r.URL.Path[1:])
		if err != nil {
			t.Error(err)
		}
		time.Sleep(delay)
		fmt.Fprint(w, delay)
	})
	server, err := sealed.New(sealed.Config{
		Session: time.Minute,
		Answer:  func(ctx context.Context, request []byte) []byte { return httptunnel.Answer(ctx, handler, request) },
	}, id)
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	dials = new(int)
	transport = &identity.Sealed{Domain: domain, Roots: x509.NewCertPool(), Dial: func(context.Context) (link.Conn, error) {
		*dials++
		near, far := net.Pipe()
		serving.Go(func() { server.Serve(t.Context(), link.Stream(far)) })
		return link.Stream(near), nil
	}}
	transport.Roots.AddCert(root)
	t.Cleanup(func() { _ = transport.Close(); serving.Wait() })
	return transport, dials
}

func getAfter(ctx context.Context, transport http.RoundTripper, delay time.Duration) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://example.org/"+delay.String(), nil)
	if err != nil {
		return err
	}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	if body, err := io.ReadAll(response.Body); err != nil || string(body) != delay.String() {
		return fmt.Errorf("request for %v: body %q: %w", delay, body, err)
	}
	return nil
}

// Responses that arrive out of order reach their own requests, and a late response to an abandoned
// request does not disturb the connection.
func TestSealedMultiplexes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport, dials := startSealed(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := getAfter(ctx, transport, 2*time.Second); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("abandoned request: %v", err)
		}
		var requests sync.WaitGroup
		for _, delay := range []time.Duration{5 * time.Second, 3 * time.Second, 0} {
			requests.Go(func() {
				if err := getAfter(t.Context(), transport, delay); err != nil {
					t.Error(err)
				}
			})
			synctest.Wait()
		}
		requests.Wait()
		if *dials != 1 {
			t.Errorf("%d connections, want 1", *dials)
		}
	})
}

// A request that is pending at Close fails with ErrLine and is not retried. The next request
// reconnects, as does one after the server has ended the session.
func TestSealedReconnects(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport, dials := startSealed(t)
		time.AfterFunc(time.Second, func() { _ = transport.Close() })
		if err := getAfter(t.Context(), transport, 5*time.Second); !errors.Is(err, identity.ErrLine) {
			t.Errorf("pending request: %v, want ErrLine", err)
		}
		for want := 2; want <= 3; want++ {
			if err := getAfter(t.Context(), transport, 0); err != nil || *dials != want {
				t.Errorf("%d connections, want %d: %v", *dials, want, err)
			}
			time.Sleep(2 * time.Minute)
		}
	})
}

// A connection on which requests keep timing out is replaced.
func TestSealedReplacesSilentConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport, dials := startSealed(t)
		for range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			if err := getAfter(ctx, transport, 40*time.Second); !errors.Is(err, context.DeadlineExceeded) || *dials != 1 {
				t.Errorf("unanswered request: %v, %d connections", err, *dials)
			}
			cancel()
		}
		if err := getAfter(t.Context(), transport, 0); err != nil || *dials != 2 {
			t.Errorf("%d connections, want 2: %v", *dials, err)
		}
	})
}
