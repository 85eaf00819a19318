// Package standby exchanges allocation records between the relays that share a floating address, and says
// whether a loss would be survived.
//
// Call [New], and then [Replicator.Exchange] with a connection to each other relay. The package opens no
// connection and moves no address: whichever relay gains an address replays its records. It guarantees that:
//   - no client waits for another relay;
//   - a record never gains lifetime on its way, whatever the clocks say and however long it takes;
//   - a relay accepts live records only for the floating addresses that both have in their settings.
package standby

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/turn"
	"github.com/sotto-edge/sotto/turn/records"
)

const (
	// snapshotWait is how long requests without an allocation wait for the records of another relay.
	// Clients retransmit for longer.
	snapshotWait = 5 * time.Second
	// confirmTimeout bounds the wait of a termination.
	confirmTimeout = 3 * time.Second
)

// Profile is what a relay tells the others about itself.
type Profile struct {
	Addresses []Address `json:"addresses"` // the relay's own comes first
	// Credentials and Rules are digests of the settings on which the replay of a record depends.
	Credentials string `json:"credentials"`
	Rules       string `json:"rules"`
	// Settings has a digest of each key that relays should have in common, also of those on which no replay
	// depends. Only the keys that both relays know are compared. Version 1.3.0 sends none.
	Settings map[string]string `json:"settings,omitempty"`
	// CredentialMembers has a digest of each realm, secret and user in Credentials, sorted. It is not sent.
	CredentialMembers []string `json:"-"`
	// CertificateNames is empty without TLS, and for a self-signed certificate.
	CertificateNames []string `json:"certificateNames,omitempty"`
	// CopiesCertificate says that the certificate is another relay's, so that this one cannot renew it.
	CopiesCertificate bool `json:"copiesCertificate,omitempty"`
	// Renewal is the state of this relay's ACME orders. It is not sent.
	Renewal Renewal `json:"-"`

	Allocations       int  `json:"allocations"`
	Limit             int  `json:"limit"` // of allocations
	Draining          bool `json:"draining,omitempty"`
	KeepalivedStopped bool `json:"keepalivedStopped,omitempty"`
}

// Renewal says whether a relay's ACME orders fail, as they do while its host name leads to another relay.
type Renewal int

// The states of a renewal.
const (
	RenewalWorking Renewal = iota // also without ACME
	RenewalFailing
	RenewalOverdue // failing, and the certificate expires soon
)

// Address is a floating address in a relay's settings. The counts are those of [turn.FloatingLoad]. Version 1.3.0
// sends only Movable and Pinned, and counts its idle allocations as pinned.
type Address struct {
	Floating hostaddr.Floating `json:"floating"`
	// Own says that this is the relay's turn.floating_address, which it takes back. It is not sent.
	Own         bool `json:"-"`
	Held        bool `json:"held,omitempty"`
	Movable     int  `json:"movable,omitempty"`
	Pinned      int  `json:"pinned,omitempty"`
	Idle        int  `json:"idle,omitempty"`
	FixedRelays int  `json:"fixedRelays,omitempty"`
	LocalPeers  int  `json:"localPeers,omitempty"`
	Late        int  `json:"late,omitempty"`
	// Probed says that keepalived or its like asks whether the relay may hold the address. The Replicator sets it.
	Probed bool `json:"probed,omitempty"`
	// Delay says why a move that this relay wants has not happened. The Replicator sets it for other relays.
	Delay admin.RelayDelay `json:"delay,omitzero"`
}

// AddLoad adds the allocations at one family of the address.
func (a *Address) AddLoad(load turn.FloatingLoad) {
	a.Movable, a.Pinned, a.Idle = a.Movable+load.Movable, a.Pinned+load.Pinned, a.Idle+load.Idle
	a.FixedRelays, a.LocalPeers, a.Late = a.FixedRelays+load.FixedRelays, a.LocalPeers+load.LocalPeers, a.Late+load.Late
}

func (p Profile) findAddress(f hostaddr.Floating) (Address, bool) {
	for _, a := range p.Addresses {
		if a.Floating == f {
			return a, true
		}
	}
	return Address{}, false
}

func (p Profile) listShared(other Profile) (shared []hostaddr.Floating) {
	for _, a := range p.Addresses {
		if _, ok := other.findAddress(a.Floating); ok {
			shared = append(shared, a.Floating)
		}
	}
	return shared
}

// Config configures [New].
type Config struct {
	Name  string // of this relay
	Store *records.Store
	// Describe returns this relay's present profile. Its floating addresses must not change.
	Describe func() Profile
	// CountReceived returns a number that grows while clients use this relay.
	CountReceived func() uint64
	// IsStopping reports whether the TURN server has begun to stop. The kernel may then relay an allocation
	// after its termination, so none is acknowledged.
	IsStopping func() bool
	// ListPeers returns the names of the other members, reachable or not.
	ListPeers func() []string
	// AgreementFile keeps the digests that this relay last had in common with each other one. It is optional.
	AgreementFile string
	Log           *slog.Logger
}

// Stats counts the exchanges with other relays.
type Stats struct {
	Connected int    `metric:"connected" help:"Relays with which this one exchanges allocation records."`
	Snapshots uint64 `metric:"snapshots_total" help:"Complete snapshots of allocation records received from other relays."`
	Malformed uint64 `metric:"malformed_total" help:"Exchanges that ended because another relay sent a malformed message."`
}

// Replicator is one relay's side of all exchanges. It is safe for concurrent use.
type Replicator struct {
	cfg        Config
	agreements *agreements
	changed    run.Bell // a session has begun, ended or received an acknowledgment

	mu        sync.Mutex
	sessions  map[string]*session
	unrelated map[string]bool                 // relays that shared no address with this one in their last session
	awaited   map[string]time.Time            // until when the snapshot of a relay is expected
	lostAt    map[string]time.Time            // when the last session with a relay ended
	probedAt  map[hostaddr.Floating]time.Time // the last call of CheckHold
	readyAt   map[hostaddr.Floating]time.Time // when CheckReadiness last found no obstacle; absent if it has found one since
	self      Profile                         // the last result of describe
	stats     Stats
	received  uint64    // the last result of Config.CountReceived
	activeAt  time.Time // when it last differed
}

// New returns a Replicator, and makes the store's terminations wait for it.
func New(cfg Config) *Replicator {
	r := &Replicator{
		cfg: cfg, agreements: loadAgreements(cfg.AgreementFile), sessions: map[string]*session{}, unrelated: map[string]bool{},
		awaited: map[string]time.Time{}, lostAt: map[string]time.Time{}, probedAt: map[hostaddr.Floating]time.Time{}, readyAt: map[hostaddr.Floating]time.Time{},
	}
	for _, peer := range cfg.ListPeers() {
		r.awaitSnapshot(peer, time.Now().Add(snapshotWait))
		r.lostAt[peer] = time.Now() // an earlier process may have had a session until now
		cfg.Store.MarkShared()
	}
	cfg.Store.SetStandbyHook(r.awaitStandbys) // also without peers, because one may join
	return r
}

// Exchange sends and receives records over an authenticated connection to another relay, until that fails
// or the context ends. It closes the connection. A new connection to a relay replaces the old one.
func (r *Replicator) Exchange(ctx context.Context, peer string, conn net.Conn) error {
	ctx, cancel := context.WithCancelCause(ctx)
	s := &session{replicator: r, peer: peer, conn: conn, start: time.Now(), cancel: cancel, writing: make(chan struct{}, 1)}
	r.mu.Lock()
	if old := r.sessions[peer]; old != nil {
		old.cancel(errors.New("the relay has connected again"))
	}
	r.sessions[peer] = s
	r.mu.Unlock()

	s.run(ctx)
	err := context.Cause(ctx)

	r.mu.Lock()
	if r.sessions[peer] == s {
		delete(r.sessions, peer)
	}
	if s.last != nil {
		r.lostAt[peer] = time.Now()
	}
	if errors.Is(err, errMalformed) {
		r.stats.Malformed++
	}
	r.mu.Unlock()
	r.changed.Ring()
	return err
}

// Stats returns the counters.
func (r *Replicator) Stats() Stats {
	connected := len(r.listConnected())
	r.mu.Lock()
	defer r.mu.Unlock()
	stats := r.stats
	stats.Connected = connected
	return stats
}

// awaitSnapshot sets how long the snapshot of a relay is expected. The zero time says that it is complete.
func (r *Replicator) awaitSnapshot(peer string, until time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.awaited[peer] = until
	r.cfg.Store.ExpectRecords(slices.MaxFunc(slices.Collect(maps.Values(r.awaited)), time.Time.Compare))
}

// awaitStandbys implements records.AwaitStandbys. It also waits for relays without a session, which may be restarting.
func (r *Replicator) awaitStandbys(ctx context.Context, position uint64) []string {
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	for {
		changed, peers := r.changed.Wait(), r.cfg.ListPeers()
		r.mu.Lock()
		unreached := slices.DeleteFunc(slices.Clone(peers), func(peer string) bool {
			s := r.sessions[peer]
			return r.unrelated[peer] || s != nil && s.saved >= position
		})
		r.mu.Unlock()
		if len(unreached) == 0 || ctx.Err() != nil {
			return unreached
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// peerState is what is known of a relay that has a session.
type peerState struct {
	Profile
	name string
	// follows says that it has this relay's current records, and isFollowed that this relay has its.
	follows, isFollowed bool
	isSilent            bool
	agreed              agreement
	// isMismatchOld says that its credentials have differed from this relay's for mismatchGrace.
	isMismatchOld bool
}

// listConnected returns the relays that have described themselves in their present sessions, sorted by name.
func (r *Replicator) listConnected() (peers []peerState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(r.sessions)) {
		if s := r.sessions[name]; s.last != nil {
			peers = append(peers, peerState{
				Profile: s.last.Profile, name: name, follows: s.last.Current && !s.isSilent(), isFollowed: s.isCurrent(), isSilent: s.isSilent(),
				agreed: r.agreements.get(name), isMismatchOld: time.Since(s.start)-s.matchedAt >= mismatchGrace,
			})
		}
	}
	return peers
}
