//go:build linux

package installtest

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"regexp"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/kms/link"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
)

const (
	hostName = "meet.sotto.test"
	domain   = "sotto.test"
	email    = "alice@" + domain
	password = "lamp violin thursday gravel"
)

// server is an installation as its clients see it.
type server struct {
	t       *testing.T
	address string // host and port
	roots   *x509.CertPool
}

func loadRoots(t *testing.T, file string) *x509.CertPool {
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(must.Get(os.ReadFile(file))(t))
	return pool
}

func parseRoots(t *testing.T, certificates [][]byte) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, der := range certificates {
		pool.AddCert(must.Get(x509.ParseCertificate(der))(t))
	}
	return pool
}

func (s server) tlsConfig() *tls.Config { return &tls.Config{RootCAs: s.roots, ServerName: hostName} }

// dial stands in for DNS.
func (s server) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, s.address)
}

func (s server) httpClient() *http.Client {
	return &http.Client{Transport: &http.Transport{TLSClientConfig: s.tlsConfig(), DialContext: s.dial, DisableKeepAlives: true}}
}

// meeting is participants who send each other audio and video, encrypted end to end.
type meeting struct {
	t            *testing.T
	room         string
	participants []*probe.Participant
}

func (s server) holdMeeting(ownerToken string) meeting {
	t := s.t
	t.Helper()
	room := must.Get(client.OpenUnguardedMeeting(must.Context(t), "https://"+s.address, s.tlsConfig(), ownerToken))(t)
	m := meeting{t: t, room: room.Room}
	for _, name := range []string{"Alice", "Bob"} {
		m.join(s, name)
	}
	m.expectMedia()
	return m
}

// join adds a participant who connects to s.
func (m *meeting) join(s server, name string) {
	m.t.Helper()
	p := must.Get(probe.Join(must.Context(m.t), probe.Config{Client: client.Config{
		URL: "https://" + hostName, TLS: s.tlsConfig(), Dial: s.dial, Room: m.room, Name: name, E2EE: client.E2EEPreferred,
	}}))(m.t)
	m.t.Cleanup(func() { _ = p.Close() })
	m.participants = append(m.participants, p)
}

func (m meeting) expectMedia() {
	m.t.Helper()
	since := time.Now()
	for _, p := range m.participants {
		must.Eventually(m.t, func() error { return p.CheckMedia(2*(len(m.participants)-1), since) })
	}
}

func (m meeting) leave() {
	m.t.Helper()
	for _, p := range m.participants {
		must.Succeed(m.t, p.Leave(must.Context(m.t)))
	}
}

func (s server) dialService(ctx context.Context, service string) (link.Conn, error) {
	options := &websocket.DialOptions{HTTPClient: s.httpClient(), Subprotocols: []string{"sotto." + service + ".v1"}}
	conn, _, err := websocket.Dial(ctx, "https://"+hostName+"/"+service+"/"+domain, options)
	if err != nil {
		return nil, err
	}
	return link.Socket(conn), nil
}

// connectKMS signs in on a new device, or signs up if there is a claim code.
func (s server) connectKMS(claimCode string) *kms.Client {
	s.t.Helper()
	return s.connectKMSOf(s, claimCode)
}

// connectKMSOf signs in at s, and presents its tokens to the KMS of target.
func (s server) connectKMSOf(target server, claimCode string) *kms.Client {
	t := s.t
	t.Helper()
	var service struct{ Roots [][]byte }
	must.Eventually(t, func() error {
		response, err := s.httpClient().Get("https://" + hostName + "/api/v1/identity")
		if err != nil {
			return err
		}
		defer response.Body.Close()
		if response.StatusCode != http.StatusOK {
			return fmt.Errorf("trust roots: %s", response.Status)
		}
		return json.NewDecoder(response.Body).Decode(&service)
	})
	_, key, err := ed25519.GenerateKey(nil)
	must.Succeed(t, err)
	channel := &identity.Sealed{Domain: domain, Roots: parseRoots(t, service.Roots), Dial: func(ctx context.Context) (link.Conn, error) { return s.dialService(ctx, "identity") }}
	t.Cleanup(func() { _ = channel.Close() })
	account := must.Get(identity.New(identity.Config{Domain: domain, Key: key, HTTP: channel}))(t)
	var about identitywire.Bootstrap
	must.Eventually(t, func() (err error) {
		if about, err = account.Bootstrap(t.Context(), email); err == nil && about.KMS == nil {
			err = errors.New("the identity service names no KMS")
		}
		return err
	})
	if claimCode != "" {
		must.Get(account.SignUp(must.Context(t), identitywire.SignUp{Email: email, Name: "Alice", Password: password, Code: claimCode}))(t)
	} else {
		must.Get(account.SignIn(must.Context(t), identitywire.SignIn{Email: email, Password: password}))(t)
	}
	keys := must.Get(kms.New(kms.Config{
		Domain: domain, Roots: parseRoots(t, about.KMS.Roots), Client: "test", Key: key, Token: account.KMSToken,
		Dial: func(ctx context.Context) (kms.Conn, error) { return target.dialService(ctx, "kms") },
	}))(t)
	t.Cleanup(func() { _ = keys.Close() })
	return keys
}

// createAccountAndKey creates the first account and a key of that account.
func (s server) createAccountAndKey(organisationsJSON string) (key kmswire.Key) {
	s.t.Helper()
	claim := claimCode.FindStringSubmatch(organisationsJSON)
	if claim == nil {
		s.t.Fatalf("no claim code in %s", organisationsJSON)
	}
	return s.createKey(s.connectKMS(claim[1]))
}

func (s server) createKey(keys *kms.Client) kmswire.Key {
	s.t.Helper()
	var resource kmswire.Resource
	must.Eventually(s.t, func() (err error) { // the KMS may still be connecting to the identity service
		resource, err = keys.CreateResource(must.Context(s.t), kmswire.NewResource{})
		return err
	})
	return must.Get(keys.Key(must.Context(s.t), resource.Current))(s.t)
}

var claimCode = regexp.MustCompile(`"claim\w*": *"([^"]+)"`)

// expectKey signs in and reads a key back.
func (s server) expectKey(want kmswire.Key) {
	s.t.Helper()
	keys := s.connectKMS("")
	must.Eventually(s.t, func() error {
		got, err := keys.Key(must.Context(s.t), want.URI)
		if err == nil && !got.Material.Equal(want.Material) {
			s.t.Fatalf("the material of %s has changed", want.URI)
		}
		return err
	})
}
