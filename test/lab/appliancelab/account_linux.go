package appliancelab

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/kms/link"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	signaling "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Password is strong enough for an account.
const Password = "lamp violin thursday gravel"

// ClaimCode matches the code with which the first administrator signs up.
var ClaimCode = regexp.MustCompile(`([a-z2-7]{5}-){3}[a-z2-7]{5}`)

// AwaitClaimCode waits until the identity service offers a claim code.
func (a *Appliance) AwaitClaimCode(t testing.TB) (code string) {
	t.Helper()
	must.WaitFor(t, "a claim code", func() bool {
		_, stdout, _ := a.RunCtl(t, "organisations")
		code = ClaimCode.FindString(stdout)
		return code != ""
	})
	return code
}

// SignUpAdministrator creates the first account, ada@mail.example, and connects it to the KMS.
func (a *Appliance) SignUpAdministrator(t testing.TB) *User {
	t.Helper()
	a.AwaitServices(t)
	request := wire.SignUp{Email: "ada@mail.example", Name: "Ada", Password: Password, Code: a.AwaitClaimCode(t)}
	return must.Get(a.Site().SignUp(must.Context(t), request))(t)
}

// Site returns the appliance as its users reach it.
func (a *Appliance) Site() Site { return Site{a.URL, a.HTTP} }

// Site is the public URL of an appliance and a client for it. Its methods return errors, so that a
// test's child process can use them.
type Site struct {
	URL  string
	HTTP *http.Client
}

// NewDialer returns a function that connects to a service through the appliance.
func (s Site) NewDialer(service, domain string) func(context.Context) (link.Conn, error) {
	return func(ctx context.Context) (link.Conn, error) {
		conn, _, err := websocket.Dial(ctx, s.URL+"/"+service+"/"+domain, &websocket.DialOptions{
			HTTPClient: s.HTTP, Subprotocols: []string{"sotto." + service + ".v1"},
		})
		if err != nil {
			return nil, err
		}
		return link.Socket(conn), nil
	}
}

// DiscoverIdentity returns the domain of the identity service and the certificates to trust for it.
func (s Site) DiscoverIdentity(ctx context.Context) (domain string, roots *x509.CertPool, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.URL+"/api/v1/identity", nil)
	if err != nil {
		return "", nil, err
	}
	response, err := s.HTTP.Do(request)
	if err != nil {
		return "", nil, err
	}
	defer response.Body.Close()
	var service struct {
		Domain string
		Roots  [][]byte
	}
	if err := json.NewDecoder(response.Body).Decode(&service); err != nil || len(service.Roots) == 0 {
		return "", nil, errors.Join(fmt.Errorf("discover the identity service: %s, %d roots", response.Status, len(service.Roots)), err)
	}
	roots, err = parseRoots(service.Roots)
	return service.Domain, roots, err
}

func parseRoots(ders [][]byte) (*x509.CertPool, error) {
	roots := x509.NewCertPool()
	for _, der := range ders {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, err
		}
		roots.AddCert(certificate)
	}
	return roots, nil
}

// ConnectKMS returns a client of the KMS that an identity service names. renew returns another token
// when one is refused, and may be nil.
func (s Site) ConnectKMS(service *wire.KeyService, key ed25519.PrivateKey, token func(context.Context) (string, error), renew func(context.Context, string) (string, error)) (*kms.Client, error) {
	roots, err := parseRoots(service.Roots)
	if err != nil {
		return nil, err
	}
	dial := s.NewDialer("kms", service.Domain)
	return kms.New(kms.Config{
		Domain: service.Domain, Roots: roots, Client: "test", Key: key, Token: token, Another: renew,
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
	})
}

// CreateMeeting creates a room with the credentials that the site's client adds to its requests.
func (s Site) CreateMeeting(ctx context.Context) (meeting signaling.Meeting, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL+"/api/v1/meetings", strings.NewReader("{}"))
	if err != nil {
		return meeting, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := s.HTTP.Do(request)
	if err != nil {
		return meeting, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusCreated {
		return meeting, errors.New("create a meeting: " + response.Status)
	}
	err = json.NewDecoder(response.Body).Decode(&meeting)
	return meeting, err
}

// User is a device that is signed in and connected to the KMS.
type User struct {
	Account   *identity.Client
	DeviceKey ed25519.PrivateKey
	Keys      *kms.Client
	Session   wire.Session

	channel *identity.Sealed
}

// SignUp creates an account and waits until the KMS accepts it: the services may have just started.
func (s Site) SignUp(ctx context.Context, request wire.SignUp) (*User, error) {
	domain, roots, err := s.DiscoverIdentity(ctx)
	if err != nil {
		return nil, err
	}
	u := &User{channel: &identity.Sealed{Domain: domain, Roots: roots, Dial: s.NewDialer("identity", domain)}}
	if _, u.DeviceKey, err = ed25519.GenerateKey(nil); err != nil {
		return nil, err
	}
	if u.Account, err = identity.New(identity.Config{Domain: domain, Key: u.DeviceKey, HTTP: u.channel}); err != nil {
		return nil, err
	}
	if u.Session, err = u.Account.SignUp(ctx, request); err != nil {
		return nil, err
	}
	var organization wire.Bootstrap
	err = must.Poll(ctx, func() (err error) {
		if organization, err = u.Account.Bootstrap(ctx, request.Email); err == nil && organization.KMS == nil {
			err = errors.New("the organization has no KMS")
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	if u.Keys, err = s.ConnectKMS(organization.KMS, u.DeviceKey, u.Account.KMSToken, u.Account.AnotherKMSToken); err != nil {
		return nil, err
	}
	return u, must.Poll(ctx, func() error { return u.Keys.Ping(ctx) })
}

// Close closes the user's connections.
func (u *User) Close() error { return errors.Join(u.Keys.Close(), u.channel.Close()) }

// RetryUnavailable repeats a KMS request while the KMS returns 503, as it does on a very busy disk.
func RetryUnavailable[V any](ctx context.Context, request func() (V, error)) (V, error) {
	for {
		result, err := request()
		if !errors.Is(err, kmswire.Refuse(kmswire.StatusUnavailable, "")) || ctx.Err() != nil {
			return result, err
		}
	}
}
