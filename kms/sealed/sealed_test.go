package sealed

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/channel"
	"github.com/sotto-edge/sotto/kms/link"
)

const domain = "example.org"

func known(t *testing.T, by channel.Service) (*channel.Identity, *x509.CertPool) {
	t.Helper()
	now := time.Now()
	chain, signer, err := channel.SelfSigned(domain, now.Add(-time.Hour), now.Add(time.Hour))
	if err != nil {
		t.Fatal(err)
	}
	i, err := channel.NewIdentity(channel.IdentityConfig{
		Service: by, Domain: domain, Seed: token.NewSeed(), Chain: chain, Signer: signer, From: now.Add(-time.Hour), Until: now.Add(time.Hour), Suites: []channel.Suite{channel.P256},
	})
	if err != nil {
		t.Fatal(err)
	}
	root, err := x509.ParseCertificate(chain[0])
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AddCert(root)
	return i, roots
}

// dial returns a client's end of a connection that is served.
func dial(t *testing.T, s *Server) link.Conn {
	t.Helper()
	a, b := net.Pipe()
	done := make(chan struct{})
	go func() { defer close(done); s.Serve(context.WithoutCancel(t.Context()), link.Stream(b)) }()
	conn := link.Stream(a)
	t.Cleanup(func() { _ = conn.Close(); <-done })
	return conn
}

func exchange(t *testing.T, c link.Conn, frame []byte) []byte {
	t.Helper()
	if err := c.Send(t.Context(), frame); err != nil {
		t.Fatal(err)
	}
	answer, err := c.Receive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func open(t *testing.T, c link.Conn, roots *x509.CertPool) *channel.Session {
	t.Helper()
	p, err := channel.Trust{Service: channel.ServiceIdentity, Domain: domain, Roots: roots}.Verify(exchange(t, c, channel.Identify()), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	o, frame, err := channel.Open(p, channel.P256)
	if err != nil {
		t.Fatal(err)
	}
	s, err := o.Finish(exchange(t, c, frame))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func upper(_ context.Context, text []byte) []byte { return []byte(strings.ToUpper(string(text))) }

func TestAnswer(t *testing.T) {
	i, roots := known(t, channel.ServiceIdentity)
	s, err := New(Config{Answer: upper}, i)
	if err != nil {
		t.Fatal(err)
	}
	c := dial(t, s)
	session := open(t, c, roots)
	var frame []byte
	for _, text := range []string{"one", "two"} {
		if frame, err = session.Seal(nil, []byte(text)); err != nil {
			t.Fatal(err)
		}
		got, err := session.Open(nil, exchange(t, c, frame))
		if err != nil || string(got) != strings.ToUpper(text) {
			t.Fatalf("%q, %v", got, err)
		}
	}
	if _, why, err := channel.ParseReset(exchange(t, c, frame)); err != nil || why != channel.ReasonRefused {
		t.Errorf("a frame that comes again: %v, %v", why, err)
	}
	if _, err := c.Receive(t.Context()); err == nil {
		t.Error("the connection goes on")
	}
}

// The key service cannot pose as the identity service, even with one certificate for both.
func TestNotTheKeyService(t *testing.T) {
	i, roots := known(t, channel.ServiceKMS)
	if _, err := (channel.Trust{Service: channel.ServiceIdentity, Domain: domain, Roots: roots}).Verify(i.Frame(), time.Now()); !errors.Is(err, channel.ErrUntrusted) {
		t.Error(err)
	}
	if _, err := (channel.Trust{Domain: domain, Roots: roots}).Verify(i.Frame(), time.Now()); err != nil {
		t.Error(err)
	}
}

func TestFull(t *testing.T) {
	i, roots := known(t, channel.ServiceIdentity)
	s, err := New(Config{Answer: upper, Connections: 1}, i)
	if err != nil {
		t.Fatal(err)
	}
	open(t, dial(t, s), roots)
	answer, err := dial(t, s).Receive(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, why, err := channel.ParseReset(answer); err != nil || why != channel.ReasonBusy {
		t.Errorf("%v, %v", why, err)
	}
}
