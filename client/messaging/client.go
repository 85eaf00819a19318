// Package messaging is the Go client of Sotto's end-to-end encrypted spaces (docs/use/messaging.md).
//
// Call [Connect], then open a [Space] and send, or call [Client.Watch] for events.
//
// Guarantees:
//   - Text, titles and reactions leave the client only as ciphertext.
//   - The key to encrypt with, and the members that are reported, come from the KMS, not from the
//     appliance.
//   - A send is repeated until it is acknowledged or its context ends, and is stored once.
//   - A message that cannot be decrypted is reported with its error, and hides no other message.
package messaging

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/kms/gatewaymark"
	"github.com/sotto-edge/sotto/kms/link"
)

// Config identifies the appliance and the device.
type Config struct {
	// URL is that of the appliance, such as https://meet.example.org.
	URL string
	// Transport carries all requests. The default is http.DefaultTransport.
	Transport http.RoundTripper
	// Roots holds the certificates trusted for the identity service. If nil, the client trusts those that
	// the appliance presents, so an appliance that is hostile at that moment can learn the password.
	Roots *x509.CertPool
	// Key is the device's Ed25519 or P-256 key. The default is a new one.
	Key crypto.Signer
	// SignIn signs the device in, with the identity client's SignIn, SignInWithProvider, SignUp or Resume.
	SignIn func(context.Context, *identity.Client) error
	// Gateway tells the KMS that the API gateway acts as the device. Only Sotto's own services set it.
	Gateway bool
}

// Client is the messaging client of one device. It is safe for concurrent use.
type Client struct {
	account  string
	api      *transport
	identity *identity.Client
	channel  *identity.Sealed
	keys     *keyring
	services *serviceChannels
	marks    *marker
	sends    *sendChannel
}

// Connect signs in and connects to the organization's KMS.
func Connect(ctx context.Context, cfg Config) (_ *Client, err error) {
	if cfg.SignIn == nil {
		return nil, errors.New("messaging: Config.SignIn is required")
	}
	c, err := connectIdentity(ctx, &cfg)
	if err != nil {
		return nil, err
	}
	if err := c.signIn(ctx, cfg); err != nil {
		return nil, errors.Join(err, c.channel.Close())
	}
	return c, nil
}

// connectIdentity applies the defaults to cfg, and returns a Client that is not signed in.
func connectIdentity(ctx context.Context, cfg *Config) (_ *Client, err error) {
	if cfg.URL = strings.TrimRight(cfg.URL, "/"); cfg.Transport == nil {
		cfg.Transport = http.DefaultTransport
	}
	if cfg.Key == nil {
		if _, cfg.Key, err = ed25519.GenerateKey(nil); err != nil {
			return nil, err
		}
	}
	var service identitywire.KeyService // the same form: a domain and its roots
	if err := (&transport{url: cfg.URL, http: cfg.Transport}).do(ctx, http.MethodGet, "/api/v1/identity", nil, &service); err != nil {
		return nil, fmt.Errorf("messaging: find the identity service: %w", err)
	}
	if cfg.Roots == nil {
		if cfg.Roots, err = parseRoots(service.Roots); err != nil {
			return nil, err
		}
	}
	c := &Client{services: new(serviceChannels), marks: new(marker), channel: &identity.Sealed{Domain: service.Domain, Roots: cfg.Roots, Dial: func(ctx context.Context) (link.Conn, error) {
		return dialRelay(ctx, *cfg, "identity", service.Domain)
	}}}
	if c.identity, err = identity.New(identity.Config{Domain: service.Domain, Key: cfg.Key, HTTP: c.channel}); err != nil {
		return nil, errors.Join(err, c.channel.Close())
	}
	return c, nil
}

func (c *Client) signIn(ctx context.Context, cfg Config) error {
	if err := cfg.SignIn(ctx, c.identity); err != nil {
		return err
	}
	session, err := c.identity.Session(ctx)
	if err != nil {
		return err
	}
	clientID := session.Device.ID
	if cfg.Gateway {
		clientID = gatewaymark.NameClient(clientID)
	}
	keys, err := newKMSClient(ctx, cfg, c.identity, session.User.Email, kms.Config{
		Client: clientID, Token: c.identity.KMSToken, Another: c.identity.AnotherKMSToken,
	})
	c.account, c.keys = wire.AccountName(session.User.ID, session.Domain), newKeyring(keys)
	c.marks.kms = keys
	c.sends = newSendChannel(func(ctx context.Context) (*socket, error) { return dialSocket(ctx, c, wire.SendSocketPath) })
	c.api = &transport{url: cfg.URL + wire.BasePath, http: c.identity.Appliance(cfg.Transport), plain: cfg.Transport}
	return err
}

// newKMSClient returns a client of the KMS of an address. caller supplies the tokens.
func newKMSClient(ctx context.Context, cfg Config, accounts *identity.Client, email string, caller kms.Config) (*kms.Client, error) {
	domain, roots, err := fetchKMSRoots(ctx, accounts, email)
	if err != nil {
		return nil, err
	}
	// The KMS presents its certificate again only once its identity has changed or expired.
	isFirst := true
	caller.LoadRoots = func() (*x509.CertPool, error) {
		if !isFirst {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rootsTimeout)
			defer cancel()
			if _, fresh, err := fetchKMSRoots(ctx, accounts, email); err == nil { // otherwise the known roots may still do
				roots = fresh
			}
		}
		isFirst = false
		return roots, nil
	}
	caller.Domain, caller.Key = domain, cfg.Key
	caller.Dial = func(ctx context.Context) (kms.Conn, error) { return dialRelay(ctx, cfg, "kms", caller.Domain) }
	return kms.New(caller)
}

// rootsTimeout bounds how long a connection to the KMS waits for the identity service.
const rootsTimeout = 3 * time.Second

func fetchKMSRoots(ctx context.Context, accounts *identity.Client, email string) (domain string, roots *x509.CertPool, _ error) {
	organization, err := accounts.Bootstrap(ctx, email)
	if err != nil {
		return "", nil, err
	}
	if organization.KMS == nil {
		return "", nil, errors.New("messaging: the organization has no key service")
	}
	roots, err = parseRoots(organization.KMS.Roots)
	return organization.KMS.Domain, roots, err
}

func parseRoots(certificates [][]byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	for _, der := range certificates {
		certificate, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("messaging: trust root: %w", err)
		}
		pool.AddCert(certificate)
	}
	return pool, nil
}

func dialRelay(ctx context.Context, cfg Config, service, domain string) (link.Conn, error) {
	conn, _, err := websocket.Dial(ctx, cfg.URL+"/"+service+"/"+url.PathEscape(domain), &websocket.DialOptions{
		HTTPClient: &http.Client{Transport: cfg.Transport}, Subprotocols: []string{"sotto." + service + ".v1"},
	})
	if err != nil {
		return nil, err
	}
	return link.Socket(conn), nil
}

// Account returns the name of the signed-in account: its opaque user ID, "@", and its organization.
func (c *Client) Account() string { return c.account }

// Identity returns the client of the identity service, for example to store its session.
func (c *Client) Identity() *identity.Client { return c.identity }

// KMS returns the client of the key service.
func (c *Client) KMS() *kms.Client { return c.keys.kms }

// Person is an entry of the organization's directory, or of a federated one.
type Person struct {
	Account, Name, Email string
	// Organization is the name that a federated organization gives itself; empty for the own. Only
	// the domain of Account is verified.
	Organization string
}

// FindPeople returns up to 20 active accounts of the organization whose name or address contains
// the text. A whole address also finds an account of a federated installation.
func (c *Client) FindPeople(ctx context.Context, text string) ([]Person, error) {
	return c.readDirectory(ctx, http.MethodGet, "/v1/directory?search="+url.QueryEscape(text), nil)
}

// LookUpPeople returns the entries of accounts. Deleted accounts, and those of organizations that
// are not federated or do not respond, are omitted.
func (c *Client) LookUpPeople(ctx context.Context, accounts ...string) (people []Person, err error) {
	byDomain := map[string][]string{}
	for _, account := range accounts {
		if contact, err := xmppaddr.ParseAccount(account); err == nil {
			people = append(people, Person{Account: account, Name: contact.String(), Organization: "XMPP"})
			continue
		}
		domain := wire.DomainOf(account)
		byDomain[domain] = append(byDomain[domain], strings.TrimSuffix(account, "@"+wire.DomainOf(c.account)))
	}
	for _, domain := range slices.Sorted(maps.Keys(byDomain)) {
		for chunk := range slices.Chunk(byDomain[domain], identitywire.MaxDirectoryLookup) {
			found, err := c.readDirectory(ctx, http.MethodPost, "/v1/directory/lookup", identitywire.DirectoryLookup{IDs: chunk})
			if err != nil && (!c.isForeign(domain) || ctx.Err() != nil) {
				return nil, err
			}
			people = append(people, found...)
		}
	}
	return people, nil
}

func (c *Client) readDirectory(ctx context.Context, method, path string, in any) (people []Person, err error) {
	var directory identitywire.Directory
	if err := c.identity.Do(ctx, method, path, in, &directory); err != nil {
		return nil, err
	}
	for _, e := range directory.Entries {
		people = append(people, Person{wire.AccountName(e.ID, cmp.Or(e.Domain, wire.DomainOf(c.account))), e.Name, e.Email, e.Organization})
	}
	return people, nil
}

// Close closes the connections to the services and erases the cached keys. The device stays signed
// in. Close its Watchers first.
func (c *Client) Close() error {
	c.sends.close()
	return errors.Join(c.keys.close(), c.channel.Close())
}
