// Package reachability detects that clients cannot reach a node that its peers still reach
// (docs/design/failover.md). Create a [Monitor] and call [Monitor.Run].
//
// A client is stranded if its ICE checks fail on this node while they succeed on another.
//
// Guarantees:
//   - A client that reaches no node is no evidence.
//   - Clients at one address move no meeting that another client reaches, and take no node out of
//     service.
//   - A node that is in service moves a meeting at most once in ten minutes.
package reachability

import (
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/sfu/transport"
)

const (
	sampleInterval = 500 * time.Millisecond
	queryTimeout   = time.Second
	// maxQuery is the number of sessions in one query.
	maxQuery = 4096
	// moveInterval is the shortest time between two moves of a meeting from a node that is in service.
	moveInterval = placement.DetourLifetime
	// A node returns to service returnDelay after the last verdict against it if a client reaches it,
	// and otherwise probationDelay after the last stranded client.
	returnDelay    = 5 * time.Second
	probationDelay = 5 * time.Minute
	// sessionMemory is how long a session is remembered, which bridges its move to another node.
	sessionMemory = 10 * time.Second
)

// Config configures a Monitor. All fields are required.
type Config struct {
	// ListContacts describes this node's sessions.
	ListContacts func() []sfu.Contact
	// ListNodes describes the cluster. Clients at its addresses, such as relays, are ignored.
	ListNodes func() []node.Info
	// AskPeers returns the results of [Monitor.Answer] on the other nodes.
	AskPeers func(context.Context, []transport.SessionID) []transport.Contact
	// Move makes conferences prefer other nodes in every role. It hands those that this node owns to
	// their standbys, and returns the ones that have a standby.
	Move func(ctx context.Context, conferences []string) []string
	Log  *slog.Logger
}

// Stats holds the metrics of a Monitor.
type Stats struct {
	StrandedClients int    `metric:"stranded_clients" help:"Positive while clients cannot reach this node: the number of clients whose ICE checks fail here and succeed on another node."`
	Moves           uint64 `metric:"unreachable_moves_total" help:"Meetings handed to their standby because none of their clients reached this node."`
}

// Monitor compares how clients reach this node and the others.
type Monitor struct {
	cfg      Config
	stranded atomic.Int64
	moves    atomic.Uint64

	// Used by Run only.
	sessions              map[transport.SessionID]*session
	movedAt               map[string]time.Time
	verdictAt, strandedAt time.Time
}

// New returns a Monitor of a node that is in service.
func New(cfg Config) *Monitor {
	return &Monitor{cfg: cfg, sessions: map[transport.SessionID]*session{}, movedAt: map[string]time.Time{}}
}

// Run samples the sessions until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	for cadence.Await(ctx, sampleInterval) {
		m.sample(ctx, time.Now())
	}
	return nil
}

// Stats returns the current metrics.
func (m *Monitor) Stats() Stats {
	return Stats{StrandedClients: int(m.stranded.Load()), Moves: m.moves.Load()}
}

// Answer describes those of the given sessions that this node has.
func (m *Monitor) Answer(_ context.Context, ids []transport.SessionID) (found []transport.Contact, _ error) {
	wanted := make(map[transport.SessionID]bool, len(ids))
	for _, id := range ids {
		wanted[id] = true
	}
	for _, c := range m.cfg.ListContacts() {
		if wanted[c.Session] {
			found = append(found, c.Contact)
		}
	}
	return found, nil
}

func (m *Monitor) sample(ctx context.Context, now time.Time) {
	isInternal := matchInternal(m.cfg.ListNodes())
	var failing []*session
	reached, served := map[netip.Prefix]bool{}, map[string]bool{}
	for _, c := range m.cfg.ListContacts() {
		if isInternal(c.Addr) {
			continue
		}
		s := m.sessions[c.Session]
		if s == nil {
			s = new(session)
			m.sessions[c.Session] = s
		}
		if s.update(c, now); s.isFailing(now) {
			failing = append(failing, s)
		} else if s.hasAnswered {
			reached[networkOf(c.Addr)], served[c.Conference] = true, true
		}
	}
	maps.DeleteFunc(m.sessions, func(_ transport.SessionID, s *session) bool { return now.Sub(s.seenAt) > sessionMemory })
	maps.DeleteFunc(m.movedAt, func(_ string, at time.Time) bool { return now.Sub(at) > moveInterval })

	var stranded []string
	var query []transport.SessionID
	for _, s := range failing {
		unserved := !served[s.Conference]
		if unserved && s.isStranded(now) && m.movedAt[s.Conference].IsZero() && !slices.Contains(stranded, s.Conference) {
			stranded = append(stranded, s.Conference)
		}
		if (unserved || len(failing) > len(reached)) && len(query) < maxQuery { // otherwise nothing could follow
			query = append(query, s.Session)
		}
	}
	m.assessNode(failing, len(reached), now)
	m.moveConferences(ctx, stranded, now)
	if len(query) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	for _, other := range m.cfg.AskPeers(ctx, query) {
		if s := m.sessions[other.Session]; s != nil && other.Addr.IsValid() && !isInternal(other.Addr) {
			s.compare(other, now)
		}
	}
}

func (m *Monitor) moveConferences(ctx context.Context, ids []string, now time.Time) {
	if len(ids) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	for _, id := range m.cfg.Move(ctx, ids) {
		m.movedAt[id] = now
		m.moves.Add(1)
		m.cfg.Log.Warn("moving a meeting whose clients reach only other nodes", "room", id)
	}
}

// assessNode takes the node out of service or returns it. reached counts the networks whose clients
// reach it.
func (m *Monitor) assessNode(failing []*session, reached int, now time.Time) {
	stranded, unreachable := weighEvidence(failing, reached, now)
	if stranded > 0 {
		m.strandedAt = now
	}
	switch {
	case unreachable:
		if m.verdictAt = now; m.stranded.Swap(int64(stranded)) == 0 {
			m.cfg.Log.Error("clients cannot reach this node; check its public address, uplink and firewall", "clients", stranded)
		}
	case reached > 0 && now.Sub(m.verdictAt) >= returnDelay, now.Sub(m.strandedAt) >= probationDelay:
		if m.stranded.Swap(0) > 0 {
			m.cfg.Log.Info("node takes meetings again", "reached_by_clients", reached > 0)
		}
	}
}

// matchInternal returns a function that reports whether an address is on a machine of the cluster.
func matchInternal(nodes []node.Info) func(netip.Addr) bool {
	internal := map[netip.Addr]bool{}
	for _, n := range nodes {
		internal[n.Link.Addr()] = n.Link.IsValid()
		for _, addr := range n.Media {
			internal[addr.Addr()] = true
		}
	}
	return func(addr netip.Addr) bool { return addr.IsLoopback() || internal[addr.Unmap()] }
}
