// Package identity implements the identity service: the accounts, devices and roles of
// organisations. It signs users in and issues the tokens that a KMS and an appliance accept
// (docs/reference/identity-api.md).
//
// Open returns a Service, which is an http.Handler, independent of the transport. It owns its tables
// and the token signing keys, and knows nothing of KMS keys, meetings or messages. This package only
// connects the parts of the service, which are in feature/identity.
//
// The variables MaxIssueDelay and MaxClockSkew of github.com/crewjam/saml belong to the program, and
// bound the clock tolerance of SAML providers.
//
// Guarantees:
//   - A token is issued only to the authenticated owner of an account, and is bound to one device
//     key.
//   - An unknown address, a wrong password and a disabled or locked account get the same response
//     and cost the same work, apart from the request to a directory that checks the password.
//   - A signed-out device is rejected by this service at once, and by relying services as soon as
//     they receive the revocation (internal/auth/issuer).
//   - Reusing a refresh token signs its device out.
//   - Every change is audited in the same transaction, and a denial is audited before it is
//     returned.
//   - The database holds no password, code or token in the clear.
package identity

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/auditlog"
	"github.com/sotto-edge/sotto/feature/identity/authn"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/branding"
	"github.com/sotto-edge/sotto/feature/identity/catalog"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/credentials"
	"github.com/sotto-edge/sotto/feature/identity/devicepolicy"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/directory"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/grants"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/lockout"
	"github.com/sotto-edge/sotto/feature/identity/mail"
	"github.com/sotto-edge/sotto/feature/identity/password"
	"github.com/sotto-edge/sotto/feature/identity/photos"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/feature/identity/provisioning"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/secrets"
	"github.com/sotto-edge/sotto/feature/identity/signin"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// Domain holds the tables of the service.
var Domain = core.Domain

// Config configures a Service.
type Config struct {
	// Name is the domain of the service, and of its first organisation.
	Name string
	// Store must have Domain. The service does not close it.
	Store *store.Store
	// Shared says that other instances serve the same store, which must also have sharedstate.Domain.
	// Proofs then need a nonce, used proofs and lockouts are kept in the store, and the revocations
	// of other instances are polled.
	Shared bool
	// Seed is the secret from which all keys derive. Its holder can impersonate any user.
	Seed token.Seed
	// KeyService returns the CA certificates (DER) of an organisation's KMS, or nil if it has none.
	KeyService func(domain string) [][]byte
	// Peers connects the directory to other installations. [none]
	Peers Peers
	// OAuthIssuer is the origin of the listener that serves WithOAuth, and ApplianceURL that of the
	// consent and device pages. [no OAuth endpoints]
	OAuthIssuer, ApplianceURL string
	// Mail, if its Server is set, overrides the stored mail settings of all organizations.
	Mail config.Mail
	// MailLinkURL is the origin of the links in mail. Mail requires it. [the stored setting]
	MailLinkURL string
	// TrustRoot is the certificate (DER) with which clients verify this service. Mailed links name it. [none]
	TrustRoot []byte
	// Password sets the cost and concurrency of password hashing.
	Password password.Config
	// PublicConsole makes administrators enroll a second factor; see factors.Grace.
	PublicConsole bool
	// AuditRetention is the age at which audit records are deleted, unless a legal hold covers them. [forever]
	AuditRetention time.Duration
	// Now is the clock. [time.Now]
	Now func() time.Time
	// Log receives internal errors and the results of background work. [discards]
	Log *slog.Logger
	// Dependencies tracks the outside services that the identity service uses. It may be nil.
	Dependencies *dependency.Set
}

// Peers connects the directory to the identity services of other installations. An error that is a
// *problem.Problem reaches the client.
type Peers interface {
	// FindPeer returns the domain of the peer that serves an email domain, or "".
	FindPeer(mailDomain string) string
	// Ask sends a query to the peer that its To names.
	Ask(context.Context, wire.PeerQuery) (wire.Directory, error)
	// Verify returns a query if a peer has signed it for this service.
	Verify(wire.SignedPeerQuery) (wire.PeerQuery, error)
}

// Service is an identity service. All methods may be called from any goroutine.
type Service struct {
	handler      http.Handler
	tasks        *run.Group
	housekeeping *housekeeping

	organisations *accounts.Organisations
	passwords     *accounts.Passwords
	provisioning  *provisioning.Service
	grants        *grants.Service
	mail          *mail.Service
}

// Open starts a service, and creates its first organisation if that does not exist.
func Open(ctx context.Context, cfg Config) (*Service, error) {
	if !input.IsDomain(cfg.Name) || cfg.Store == nil || cfg.Seed == (token.Seed{}) {
		return nil, errors.New("identity: Config.Name (a lower-case domain name), Config.Store and Config.Seed are required")
	}
	if err := mail.ValidateFile(cfg.Mail, cfg.MailLinkURL); err != nil {
		return nil, fmt.Errorf("identity: mail: %w", err)
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.KeyService == nil {
		cfg.KeyService = func(string) [][]byte { return nil }
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	c := core.New(core.Config{Name: cfg.Name, Store: cfg.Store, Now: cfg.Now, Log: cfg.Log})
	s := connectParts(cfg, c, run.NewGroup(context.WithoutCancel(ctx)))
	if err := s.organisations.EnsureFirst(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	s.tasks.Go("identity housekeeping", s.housekeeping.run)
	s.tasks.Go("directory scheduler", s.provisioning.RunScheduler)
	s.mail.Start(s.tasks)
	if cfg.Shared {
		s.tasks.Go("identity change poller", c.PollChanges)
	}
	return s, nil
}

// connectParts constructs the parts, each after those that it depends on, and registers their
// operations. It starts nothing.
func connectParts(cfg Config, c *core.Core, tasks *run.Group) *Service {
	wrapper := secrets.NewWrapper(cfg.Seed)
	lockouts := lockout.New(lockout.Config{Shared: cfg.Shared, Store: cfg.Store, Seed: cfg.Seed, Now: cfg.Now})
	proofs := dpop.NewVerifier(dpop.Config{Now: cfg.Now})
	if cfg.Shared {
		key := cfg.Seed.Derive("identity DPoP nonces").Key()
		proofs = sharedstate.NewProofVerifier(cfg.Store, key[:], cfg.Now)
	}
	anonymousProofs := proofs.Apart()
	flows := flow.NewStore(c, wrapper)
	keys := tokens.NewKeys(c, cfg.Seed)
	sessions := devices.NewSessions(c, cfg.Seed, keys, grants.Revoker{})
	wipes := devices.NewWipes(c, sessions)
	codes := accounts.NewCodes(c, cfg.Seed)
	directories := provisioning.New(provisioning.Config{
		Core: c, Secrets: wrapper, Sessions: sessions, Wipes: wipes, Codes: codes, Tasks: tasks, Shared: cfg.Shared,
		Dependencies: cfg.Dependencies,
	})
	passwords := accounts.NewPasswords(c, lockouts, sessions, codes, directories, cfg.Password)
	users := accounts.NewUsers(c, sessions, wipes, provisioning.Records{})
	botAccounts := bots.New(c, sessions)
	factorStore := factors.NewStore(c, wrapper, sessions, factors.Grace{Enforced: cfg.PublicConsole, Core: c, Flows: flows})
	factorAdmin := factors.NewAdmin(c, sessions, factorStore)
	challenges := factors.NewChallenges(c, flows, factorStore, providers.SignInPolicy{}.CheckLocalSignIn)
	finisher := signin.NewFinisher(sessions, challenges)
	s := &Service{
		tasks:         tasks,
		housekeeping:  &housekeeping{core: c, store: cfg.Store, retention: cfg.Store.NewRetentionClock(cfg.Now(), cfg.Log), users: users, sessions: sessions, auditRetention: cfg.AuditRetention},
		organisations: accounts.NewOrganisations(c, codes),
		passwords:     passwords,
		provisioning:  directories,
		mail: mail.New(mail.Config{
			Core: c, Secrets: wrapper, Codes: codes, File: cfg.Mail, LinkURL: cfg.MailLinkURL, TrustRoot: cfg.TrustRoot,
			CheckLocalSignIn: providers.SignInPolicy{}.CheckLocalSignIn,
		}),
		grants: grants.New(grants.Config{
			Core: c, Secrets: wrapper, Lockouts: lockouts, Keys: keys, Flows: flows, Sessions: sessions, Bots: botAccounts,
			Proofs: proofs, AnonymousProofs: anonymousProofs, IssuerURL: cfg.OAuthIssuer, ApplianceURL: cfg.ApplianceURL,
		}),
	}

	api := newAPI()
	mux := api.Mux
	api.UseMiddleware(authn.New(c, keys, proofs, anonymousProofs, cfg.OAuthIssuer).Authenticate)
	for _, part := range []interface{ Register(huma.API) }{
		keys, tokens.NewFeed(c, keys, tasks, cfg.KeyService), auditlog.New(c), groups.New(c), switches.New(c), directory.New(c, cfg.Peers), photos.New(c),
		devices.New(c, sessions, grants.AuthorizeRefresh), wipes,
		devicepolicy.NewSettings(c), devicepolicy.NewEnrollments(c, wrapper), devicepolicy.NewLocks(c, wrapper, sessions),
		s.organisations, users, passwords, accounts.NewInvitations(c, codes), accounts.NewSupport(c),
		factors.NewSelfService(c, flows, passwords, factorStore), factorAdmin,
		signin.New(c, codes, passwords, challenges, finisher, providers.SignInPolicy{}, cfg.KeyService),
		botAccounts, s.grants, catalog.New(c), credentials.New(c, sessions, users, factorAdmin), s.mail, branding.New(c), switches.NewLimits(c),
	} {
		part.Register(api)
	}
	s.provisioning.Register(api, mux)
	providers.Register(api, mux, providers.Config{
		Core: c, Secrets: wrapper, Flows: flows, Sessions: sessions, Finisher: finisher, Directories: provisioning.Records{},
		Dependencies: cfg.Dependencies,
	})
	registerCounters(api, c.Counters)
	registerDependencies(api, cfg.Dependencies)
	s.handler = completeRoutes(mux, c)
	return s
}

// ServeHTTP serves requests that arrive over a protected transport.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

// Open returns the handler for requests that others can read and change: those that pass an appliance
// outside the secure channel. It refuses operations with secrets, and a proof must cover the body.
func (s *Service) Open() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if provisioning.IsSCIMRequest(r) {
			s.provisioning.ServeUnprotectedSCIM(w, r)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, route.MaxBodyBytes))
		if err != nil {
			problem.New(http.StatusRequestEntityTooLarge, "the request body is too large or incomplete", "").Write(w)
			return
		}
		r = core.MarkTransport(r, func(t *core.Transport) { t.Unprotected, t.Body = true, body })
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.handler.ServeHTTP(w, r)
	})
}

// Operator returns the handler for a transport that only the operator can use. A request without a
// token has the operator's rights.
func (s *Service) Operator() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.handler.ServeHTTP(w, core.MarkTransport(r, func(t *core.Transport) { t.OperatorSocket = true }))
	})
}

// WithOAuth adds the OAuth endpoints (docs/develop/oauth.md) to the handler of the service's own HTTPS
// listener. They carry codes and secrets, so no other transport may serve them. It returns next if
// Config.OAuthIssuer is empty.
func WithOAuth(s *Service, next http.Handler) http.Handler { return s.grants.AddOAuthEndpoints(next) }

// Claim returns the code for the first account of the first organisation, or "" if it has one.
func (s *Service) Claim(ctx context.Context) (string, error) {
	return s.organisations.ReadClaimCode(ctx)
}

// Tidy deletes what has expired, and disables inactive accounts. It also runs every minute.
func (s *Service) Tidy(ctx context.Context) error { return s.housekeeping.runOnce(ctx) }

// Stats holds counters since Open.
type Stats struct {
	Hashes int64 // passwords that were hashed, to store or to verify them
}

// Stats returns the current counters.
func (s *Service) Stats() Stats { return Stats{Hashes: s.passwords.CountHashes()} }

// Close stops the background work and waits for it. It may be called twice.
func (s *Service) Close() error { return s.tasks.Stop() }
