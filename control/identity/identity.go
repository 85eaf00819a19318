// Package identity implements the identity service: the accounts, devices and roles of
// organisations. It signs users in and issues the tokens that a KMS and an appliance accept
// (docs/reference/identity-api.md).
//
// A Service is an http.Handler, independent of the transport. It owns its tables and the token
// signing keys, and knows nothing of KMS keys, meetings or messages.
//
// Guarantees:
//   - A token is issued only to the authenticated owner of an account, and is bound to one device
//     key.
//   - An unknown address, a wrong password and a disabled or locked account get the same response
//     and cost the same work.
//   - A signed-out device is rejected by this service at once, and by relying services as soon as
//     they receive the revocation (internal/issuer).
//   - Reusing a refresh token signs its device out.
//   - Every change is audited in the same transaction, and a denial is audited before it is
//     returned.
//   - The database holds no password, code or token in the clear.
package identity

import (
	"bytes"
	"context"
	"embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/identity/password"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/dpop"
	"github.com/sotto-edge/sotto/internal/ratelimit"
	"github.com/sotto-edge/sotto/internal/run"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is the tables of this package.
var Domain = store.NewDomain("identity", migrations)

// TokenLife is how long a token is good for.
const TokenLife = 5 * time.Minute

// Config is what a service goes by.
type Config struct {
	// Name is the domain that the service goes by, and that of its first organisation.
	Name string
	// Store has Domain. The service does not close it.
	Store *store.Store
	// Shared says that other instances serve the same store, which must also have sharedstate.Domain.
	// Proofs then need a nonce of this instance, lockouts are kept in the store, and the revocations
	// of other instances are polled.
	Shared bool
	// Seed is what keys are derived from: who has it can be anybody.
	Seed token.Seed
	// KeyService returns who certifies (DER) the key service of an organisation; nothing for one that has none.
	KeyService func(domain string) [][]byte
	// Peers connects the directory to other installations. [none]
	Peers Peers
	// OAuthIssuer is the origin of the listener that serves WithOAuth, and ApplianceURL that of the
	// consent and device pages. [no OAuth endpoints]
	OAuthIssuer, ApplianceURL string
	// Password bounds the work for passwords.
	Password password.Config
	// Now is the clock. [time.Now]
	Now func() time.Time
	// Log is told of what nobody waits for. [discards]
	Log *slog.Logger
}

// Service is an identity service. All methods may be called from any goroutine.
type Service struct {
	cfg       Config
	proofs    *dpop.Verifier // of who is signed in
	strangers *dpop.Verifier // of everybody else
	codes     codes
	secrets   secretWrapper
	methods   map[string]method
	passwords hashers
	lockouts  lockouts
	refusals  *ratelimit.AuditLimiter
	news      run.Bell // rings when devices were signed out, or what is published has changed
	handler   http.Handler
	group     *run.Group
	retention *store.RetentionClock
	turn      sync.Mutex // who has it runs a transaction: those of one process would only be in each other's way
	told      bool       // the transaction has news; of who has the turn

	directoriesChanged run.Bell // wakes the scheduler of LDAP synchronization
}

// Open opens a service, and makes its first organisation if there is none.
func Open(ctx context.Context, cfg Config) (*Service, error) {
	if !validDomain(cfg.Name) || cfg.Store == nil || cfg.Seed == (token.Seed{}) {
		return nil, errors.New("identity: Config.Name (a lower-case domain name), Config.Store and Config.Seed are required")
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
	s := &Service{
		cfg: cfg, codes: newCodes(cfg.Seed.Derive("identity codes")), secrets: newSecretWrapper(cfg.Seed),
		proofs: dpop.NewVerifier(dpop.Config{Now: cfg.Now, NonceOnly: cfg.Shared}), lockouts: newLockouts(cfg), refusals: ratelimit.NewAuditLimiter(cfg.Now),
	}
	s.strangers = s.proofs.Apart()
	s.retention = cfg.Store.NewRetentionClock(cfg.Now(), cfg.Log)
	s.passwords = newHashers(cfg.Password)
	s.methods = map[string]method{passwordMethod: &byPassword{hashers: s.passwords, store: cfg.Store}}
	s.handler = s.routes()
	if err := s.found(ctx); err != nil {
		return nil, err
	}
	s.group = run.NewGroup(context.WithoutCancel(ctx))
	s.group.Go("identity housekeeping", s.keep)
	s.group.Go("directory scheduler", ldapSync{s}.schedule)
	if cfg.Shared {
		s.group.Go("identity news", s.listen)
	}
	return s, nil
}

// found makes the first organisation. On a laptop, whose domain is no one's, it takes people with any address.
func (s *Service) found(ctx context.Context) error {
	return s.update(ctx, func(tx *store.Tx) error {
		switch _, err := organisationOf(tx, s.cfg.Name); {
		case err == nil:
			return nil
		case !errors.Is(err, store.ErrNone):
			return err
		}
		mail := []string{s.cfg.Name}
		if s.cfg.Name == "localhost" {
			mail = append(mail, anyDomain)
		}
		_, err := s.addOrganisation(tx, wire.Organisation{Domain: s.cfg.Name, Name: s.cfg.Name, MailDomains: mail})
		if err != nil {
			return err
		}
		return s.record(tx, entry{Organisation: s.cfg.Name, Event: "organisation.create", Object: s.cfg.Name, Actor: "first start"})
	})
}

// ServeHTTP answers requests whose sender says who he is.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.handler.ServeHTTP(w, r) }

// Open answers requests that come by a way on which others can read and change them: through an appliance, unsealed. Operations with
// secrets are refused there, and a proof has to be for the body, too.
func (s *Service) Open() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if isSCIMRequest(r) {
			scimServer{service: s, unprotected: true}.ServeHTTP(w, r)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
		if err != nil {
			problem.New(http.StatusRequestEntityTooLarge, "the request body is too large or incomplete", "").Write(w)
			return
		}
		r = r.WithContext(context.WithValue(r.Context(), bodyKey{}, body))
		r.Body = io.NopCloser(bytes.NewReader(body))
		s.handler.ServeHTTP(w, r)
	})
}

// Operator answers requests that come over a way which only the operator has: those that do not say who sends them are his.
func (s *Service) Operator() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.handler.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), operatorKey{}, true)))
	})
}

// Stats counts since the start.
type Stats struct {
	Hashes int64 // passwords that were hashed, to keep or to compare
}

// Stats returns what was counted.
func (s *Service) Stats() Stats {
	return Stats{Hashes: s.passwords.strangers.Runs() + s.passwords.familiar.Runs()}
}

// Close ends what runs. It may be called twice.
func (s *Service) Close() error { return s.group.Stop() }

// update runs a transaction when it is its turn, and wakes those who wait for news.
func (s *Service) update(ctx context.Context, f func(*store.Tx) error) error {
	return s.takeTurn(func() error { return s.cfg.Store.Update(ctx, f) })
}

func (s *Service) takeTurn(write func() error) error {
	s.turn.Lock()
	defer s.turn.Unlock()
	s.told = false
	err := write()
	if err == nil && s.told {
		s.news.Ring()
	}
	return err
}

// once runs a request that makes something, for each key of its sender one time only; without a key each time.
func once[T any](ctx context.Context, s *Service, c *caller, key string, request any, f func(*store.Tx) (T, error)) (out T, err error) {
	if key == "" {
		err = s.update(ctx, func(tx *store.Tx) (err error) {
			out, err = f(tx)
			return err
		})
		return out, err
	}
	text, err := json.Marshal(request)
	if err != nil {
		return out, err
	}
	var response []byte
	err = s.takeTurn(func() (err error) {
		response, _, err = s.cfg.Store.Once(ctx, store.Key{Scope: "identity " + c.actor(), ID: key, Request: text}, func(tx *store.Tx) ([]byte, error) {
			made, err := f(tx)
			if err != nil {
				return nil, err
			}
			return json.Marshal(made)
		})
		return err
	})
	if err == nil {
		err = json.Unmarshal(response, &out)
	}
	return out, err
}

// housekeeping is how often what has ended is removed, and how long closed devices are known: a device that was signed in before is not
// locked out with strangers.
const (
	housekeeping = time.Minute
	remembered   = 90 * 24 * time.Hour
	keysKnown    = 48 * time.Hour // idempotency keys
)

func (s *Service) keep(ctx context.Context) error {
	tick := time.NewTicker(housekeeping)
	defer tick.Stop()
	_, _ = s.retention.Advance(ctx, s.cfg.Now()) // records a short run too; Tidy reports failures
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
		if err := s.Tidy(ctx); err != nil && ctx.Err() == nil {
			s.cfg.Log.Warn("identity: housekeeping failed", "err", err)
		}
	}
}

// Tidy removes what has ended, and disables who has not been here for long. It runs by itself each minute.
func (s *Service) Tidy(ctx context.Context) error {
	now, err := s.retention.Advance(ctx, s.cfg.Now())
	if err != nil {
		return err
	}
	err = s.update(ctx, func(tx *store.Tx) error {
		if _, err := tx.Exec(dropNotices, store.Micros(now)); err != nil {
			return err
		}
		if _, err := tx.Exec(dropCodes, store.Micros(now)); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteExpiredFlows, store.Micros(now)); err != nil {
			return err
		}
		if _, err := tx.Exec(dropWipes, store.Micros(now.Add(-wipeRetention))); err != nil {
			return err
		}
		if _, err := tx.Exec(deleteExpiredGrants, store.Micros(now)); err != nil {
			return err
		}
		if _, err := tx.Exec(dropExpiredUserImports, store.Micros(now)); err != nil {
			return err
		}
		before := store.Micros(now.Add(-remembered))
		_, err := tx.Exec(dropDevices, before, before)
		return err
	})
	_, forgotten := s.cfg.Store.Forget(ctx, now.Add(-keysKnown))
	return errors.Join(err, forgotten, s.retire(ctx, now))
}

// retire disables accounts that nobody has used for as long as their organisation says. One administrator always stays, and so do officers: it is
// an administrator who says how long, and they watch him.
func (s *Service) retire(ctx context.Context, now time.Time) error {
	var all []organisationRow
	if err := s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		all, err = store.All(tx, allOrganisations, nil, scanOrganisation)
		return err
	}); err != nil {
		return err
	}
	for _, o := range all {
		p, err := policyOf(o.policy)
		if err != nil {
			return err
		}
		if p.Inactive() == 0 {
			continue
		}
		if err := s.update(ctx, func(tx *store.Tx) error {
			unused, err := store.All(tx, unusedSince, []any{o.domain, store.Micros(now.Add(-p.Inactive()))}, scanAccount)
			if err != nil {
				return err
			}
			for _, a := range unused {
				if err := s.retireOne(tx, a); err != nil {
					return err
				}
			}
			return nil
		}); err != nil {
			return err
		}
	}
	return nil
}

func (s *Service) retireOne(tx *store.Tx, a accountRow) error {
	if (policy.Roles{policy.Admin}).MayGive(a.roles, nil) != "" {
		return nil
	}
	if slices.Contains(a.roles, policy.Admin) {
		var admins int64
		if err := tx.One(activeAdmins, []any{a.organisation}, &admins); err != nil || admins < 2 {
			return err
		}
		// The last one with a password is needed during an outage of the identity provider.
		if local, err := store.All(tx, selectLocalAdmins, []any{a.organisation}, scanText); err != nil || slices.Equal(local, []string{a.id}) {
			return err
		}
	}
	if _, err := tx.Exec(setAccount, a.name, keepRoles(a.roles), disabled, a.id); err != nil {
		return err
	}
	if err := s.signOutAll(tx, a.id, ""); err != nil {
		return err
	}
	if err := s.notify(tx, a.id, ""); err != nil {
		return err
	}
	return s.record(tx, entry{Organisation: a.organisation, Event: "account.disable", Actor: "policy", Object: a.id})
}

// policyOf reads the policy of an organisation as it is kept.
func policyOf(text string) (policy.Policy, error) {
	p := policy.Default()
	if err := unmarshal(text, &p); err != nil {
		return p, fmt.Errorf("identity: decode stored policy: %w", err)
	}
	return p, nil
}
