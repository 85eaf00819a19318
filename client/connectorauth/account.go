// Package connectorauth is the KMS service account of a connector: it obtains the certificates with
// which the connector proves its type to clients
// (docs/reference/e2ee-protocol.md#connector-certificates).
//
// Call [Open], run [Account.Run], and call [Account.Certify] for each new leaf.
//
// Guarantees:
//   - Each use asks the KMS, so an approval or a withdrawal applies to the next one.
//   - While the KMS is unreachable or sealed, the last certificate is used until it expires.
package connectorauth

import (
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/kmstrust"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/connectorcert"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/link"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	requestTimeout = 3 * time.Second
	renewInterval  = connectorcert.Lifetime / 4
)

// ErrNotApproved means that the KMS refuses the account, or that its type has no consent.
var ErrNotApproved = errors.New("the KMS has not approved this connector")

// A Dialer opens a connection for the frames of a secure channel to the KMS.
type Dialer = func(context.Context) (link.Conn, error)

// DialRelay returns a Dialer that goes through the KMS relay of an appliance.
func DialRelay(applianceURL string, client *http.Client, domain string) Dialer {
	return kmstrust.Source{URL: strings.TrimRight(applianceURL, "/"), HTTP: client}.Dialer("kms", domain)
}

// Config configures an Account.
type Config struct {
	Type    string // see connectorcert.IsType
	KeyFile string // created if it does not exist
	Name    string // of the service account; the default is DefaultName

	// Appliance, if set, replaces the next four fields: its identity service names the KMS, and it
	// relays the channel. That needs no pin, because a false KMS learns no secret of the connector,
	// and clients refuse its certificates. A connector that also handles keys must set the roots.
	Appliance *kmstrust.Source

	Domain string // of the KMS
	// RootsFile has the CA certificates of the KMS. It is read at each use, because the KMS may not
	// have started yet. Roots takes precedence.
	RootsFile string
	Roots     func() (*x509.CertPool, error)
	Dial      Dialer // for Certify and Run

	Log *slog.Logger // [discards]
}

// An Account is safe for concurrent use.
type Account struct {
	cfg  Config
	seed token.Seed
	key  ed25519.PrivateKey

	mu           sync.Mutex
	reserve      *connectorcert.Holder
	reserveUntil time.Time // on the monotonic clock
	loggedState  string
}

// DefaultName returns the name of the account with a key. It differs between the nodes of a cluster.
func DefaultName(kind string, key ed25519.PublicKey) string {
	return kind + "-" + hex.EncodeToString(key[:4])
}

// Open loads or creates the key. It does not connect.
func Open(cfg Config) (*Account, error) {
	if !connectorcert.IsType(cfg.Type) {
		return nil, fmt.Errorf("unknown connector type %q", cfg.Type)
	}
	seed, err := secretfile.LoadSeed(cfg.KeyFile)
	if err != nil {
		return nil, err
	}
	secret := seed.Key()
	a := &Account{seed: seed, key: ed25519.NewKeyFromSeed(secret[:])}
	if cfg.Name == "" {
		cfg.Name = DefaultName(cfg.Type, a.publicKey())
		// The directory may be a read-only mount; officers then approve the key on the command line.
		_ = servicekey.Write(filepath.Dir(cfg.KeyFile), servicekey.Key{Name: cfg.Name, Type: cfg.Type, Key: a.publicKey()})
	}
	if cfg.Roots == nil {
		cfg.Roots = func() (*x509.CertPool, error) { return certfile.LoadPool(cfg.RootsFile) }
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	a.cfg = cfg
	return a, nil
}

func (a *Account) publicKey() ed25519.PublicKey { return a.key.Public().(ed25519.PublicKey) }

// Type returns the type of the connector.
func (a *Account) Type() string { return a.cfg.Type }

// Name returns the name of the service account.
func (a *Account) Name() string { return a.cfg.Name }

// Seed returns the seed of the account's key.
func (a *Account) Seed() token.Seed { return a.seed }

// ApprovalCommand returns the command that each of two officers runs to approve the connector.
func (a *Account) ApprovalCommand() string {
	command := "sotto kms approve " + a.cfg.Type + " " + base64.StdEncoding.EncodeToString(a.publicKey())
	if a.cfg.Name != DefaultName(a.cfg.Type, a.publicKey()) {
		command += " --name " + a.cfg.Name
	}
	return command + " --officer-file FILE"
}

// Run keeps a certificate in reserve for an outage of the KMS, until the context ends.
func (a *Account) Run(ctx context.Context) error {
	retry := run.Backoff{Shortest: time.Second, Longest: time.Minute, Steady: renewInterval}
	for {
		delay := renewInterval
		if _, err := a.requestCertificate(ctx, a.cfg.Dial); err == nil || errors.Is(err, ErrNotApproved) || errors.Is(err, kmstrust.ErrNoKMS) {
			retry.Next(renewInterval) // starts over
		} else {
			delay = retry.Next(0)
		}
		if !run.Sleep(ctx, delay) {
			return nil
		}
	}
}

// Certify returns a certificate for a new leaf.
func (a *Account) Certify(ctx context.Context) (*connectorcert.Holder, error) {
	return a.CertifyOver(ctx, a.cfg.Dial)
}

// CertifyOver is Certify with another way to the KMS.
func (a *Account) CertifyOver(ctx context.Context, dial Dialer) (*connectorcert.Holder, error) {
	holder, err := a.requestCertificate(ctx, dial)
	if reserve := a.LastCertificate(); err != nil && reserve != nil {
		return reserve, nil
	}
	return holder, err
}

// LastCertificate returns the last certificate without asking the KMS, or nil if it has expired or
// the KMS has refused the account since.
func (a *Account) LastCertificate() *connectorcert.Holder {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !time.Now().Before(a.reserveUntil) {
		return nil
	}
	return a.reserve
}

// requestCertificate asks the KMS, updates the reserve, and logs a change of state.
func (a *Account) requestCertificate(ctx context.Context, dial Dialer) (*connectorcert.Holder, error) {
	requestedAt := time.Now()
	certificate, err := a.fetchCertificate(ctx, dial)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	switch refusal, _ := errors.AsType[*wire.Error](err); {
	case err == nil:
		a.reserve = &connectorcert.Holder{Certificate: certificate, PrivateKey: a.key}
		a.reserveUntil = requestedAt.Add(certificate.Until.Sub(certificate.From))
		a.logState(slog.LevelInfo, "connector certified")
		return a.reserve, nil
	case refusal != nil && (refusal.Status == wire.StatusUnauthorized || refusal.Status == wire.StatusForbidden):
		a.reserve = nil
		a.logState(slog.LevelWarn, "connector not approved; two officers must each run the command", slog.String("command", a.ApprovalCommand()))
		return nil, fmt.Errorf("%w; two officers must each run `%s`", ErrNotApproved, a.ApprovalCommand())
	}
	a.logState(slog.LevelInfo, "connector certificate unavailable", slog.Any("err", err))
	return nil, fmt.Errorf("obtain a connector certificate: %w", err)
}

func (a *Account) logState(level slog.Level, message string, attributes ...any) {
	if a.loggedState != message {
		a.loggedState = message
		a.cfg.Log.Log(context.Background(), level, message, append([]any{slog.String("account", a.cfg.Name)}, attributes...)...)
	}
}

// OpenClient returns a KMS client of the account. The caller closes it.
func (a *Account) OpenClient(ctx context.Context) (*kms.Client, error) {
	return a.openClient(ctx, a.cfg.Dial)
}

func (a *Account) openClient(ctx context.Context, dial Dialer) (_ *kms.Client, err error) {
	cfg := kms.Config{Domain: a.cfg.Domain, Client: a.cfg.Type, Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) }}
	switch {
	case a.cfg.Appliance != nil:
		var trust kmstrust.Trust
		trust, err = a.cfg.Appliance.Fetch(ctx)
		cfg.Domain, cfg.Roots, dial = trust.Domain, trust.Roots, a.cfg.Appliance.Dialer("kms", trust.Domain)
	case dial == nil:
		err = kmstrust.ErrNoKMS
	default:
		cfg.LoadRoots = a.cfg.Roots
		_, err = a.cfg.Roots() // reports a missing file before anything is dialed
	}
	if err != nil {
		return nil, err
	}
	if cfg.Key, cfg.Token, err = kms.Service(cfg.Domain, a.cfg.Name, a.cfg.Type, a.seed); err != nil {
		return nil, err
	}
	return kms.New(cfg)
}

func (a *Account) fetchCertificate(ctx context.Context, dial Dialer) (*connectorcert.Certificate, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	client, err := a.openClient(ctx, dial)
	if err != nil {
		return nil, err
	}
	defer client.Close()
	encoded, err := client.CreateConnectorCertificate(ctx)
	if err != nil {
		return nil, err
	}
	return connectorcert.Parse(encoded)
}
