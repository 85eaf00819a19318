// Package federation lets the accounts of other installations take part in spaces
// (docs/administer/federation.md). A space lives at its home appliance. A guest appliance forwards the requests
// of its accounts there, and receives their events.
//
// Call [New], make the Service a publisher of the spaces and the api.Federation of the server, mount
// [Service.Handler] at [BasePath], and call [Service.Run].
//
// Guarantees:
//   - A peer speaks only for accounts of its own domain, and only about spaces that it hosts.
//   - Each request and each event passes the external policies of both organizations.
//   - After events were lost or a block was lifted, the affected accounts get a resync event.
//   - An appliance whose database was restored gets its accounts' memberships back from their homes.
//   - An account can leave a space whose home is unreachable. The home learns of it when it is back.
//   - An unreachable peer delays a list of spaces by at most listTimeout, and no local operation.
package federation

import (
	"context"
	"crypto/ed25519"
	"log/slog"
	"net/http"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// BasePath is the prefix of the routes that appliances call on each other.
const BasePath = wire.BasePath + "/federation"

// Policy holds the rules of the local organization. A refusal is a *wire.Problem.
type Policy interface {
	// CheckOrganizations decides whether two organizations may communicate.
	CheckOrganizations(tx *store.Tx, a, b string) error
	// CheckGuest decides whether a local account may share a foreign space with its members.
	CheckGuest(tx *store.Tx, account string, members []string) error
}

// Config configures a Service.
type Config struct {
	Domain    string             // of the local organization
	Peers     map[string]string  // https URL of the appliance, by domain
	Key       ed25519.PrivateKey // the same on all nodes
	Transport http.RoundTripper  // authenticates the peers as TLS servers
	Database  spaces.Database
	Clients   spaces.Publisher // receives the events of foreign spaces
	Policy    Policy
	// CheckTransfer applies the local file policy to an upload or a download in a foreign space.
	CheckTransfer func(api.Caller, *http.Request) error
	// RestrictWhiteboard adds the effects of that policy to a request for a foreign whiteboard.
	RestrictWhiteboard func(api.Caller, *http.Request) error
	// LookUpAccounts returns the status of local accounts.
	LookUpAccounts func(ctx context.Context, accounts []string) (map[string]issuer.AccountStatus, error)
	Log            *slog.Logger
	Dependencies   *dependency.Set // tracks the peers; may be nil
}

// Stats counts since the start.
type Stats struct {
	Unreachable     int   `metric:"unreachable_peers" help:"Federated installations that this node cannot reach."`
	Forwarded       int64 `metric:"forwarded_total" help:"Requests forwarded to the home installation of a space."`
	Unauthenticated int64 `metric:"unauthenticated_total" help:"Federation requests without valid credentials of a peer."`
	RefusedEvents   int64 `metric:"refused_events_total" help:"Events from a peer that were malformed, blocked by a policy, or not about its own spaces."`
	Resyncs         int64 `metric:"resyncs_total" help:"Times that a peer was told to catch up, because events may have been lost."`
	Outdated        int64 `metric:"outdated_total" help:"Requests to or from a peer that were refused because its version is too old."`
}

// Service connects an appliance to its peers. It is safe for concurrent use.
type Service struct {
	// OnRing is called on one node when a peer rings a local account. It must not block. Set it, if at
	// all, before the handler serves.
	OnRing func(account, space string, sequence int64)

	cfg    Config
	peers  map[string]*peer
	routes routes

	forwarded, unauthenticated, refusedEvents, resyncs atomic.Int64
}

// New returns a Service.
func New(cfg Config) *Service {
	s := &Service{cfg: cfg, peers: map[string]*peer{}, routes: routes{cfg.Database}}
	for domain, url := range cfg.Peers {
		s.peers[domain] = newPeer(&s.cfg, domain, url)
	}
	return s
}

// Run sends events to the peers, and recovers from their loss, until the context ends.
func (s *Service) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	for _, p := range s.peers {
		for _, task := range []func(context.Context, *peer){s.sendBatches, s.recoverRoutes, s.followBlock, s.followDepartures} {
			tasks.Go(func() { task(ctx, p) })
		}
	}
	tasks.Wait()
	return nil
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	stats := Stats{0, s.forwarded.Load(), s.unauthenticated.Load(), s.refusedEvents.Load(), s.resyncs.Load(), 0}
	for _, p := range s.peers {
		stats.Outdated += p.outdatedRefusals.Load()
		if p.down.Load() {
			stats.Unreachable++
		}
	}
	return stats
}

// checkPolicy refuses communication with a peer that the local organization does not allow.
func (s *Service) checkPolicy(ctx context.Context, p *peer) error {
	err := s.cfg.Database.View(ctx, func(tx *store.Tx) error { return s.cfg.Policy.CheckOrganizations(tx, s.cfg.Domain, p.domain) })
	if hasCode(err, wire.CodeForbidden) {
		signal(p.refused)
	}
	return err
}

// isAccountOf reports whether an account is a user of a domain. Bots do not federate: the rules of
// their administrator apply only at their own appliance.
func isAccountOf(account, domain string) bool {
	return wire.IsAccount(account) && wire.DomainOf(account) == domain && !wire.IsBot(account)
}
