package ua

import (
	"cmp"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	// maxSources bounds the table, which spoofed UDP sources can fill.
	maxSources = 1 << 16
	// crowdedShare divides Limits.ConnectionsPerSource once half of all connections are taken.
	crowdedShare = 8

	// The message rate of a registered phone. Further messages count against its source.
	phoneRate  = 5
	phoneBurst = 50
)

func (l Limits) withDefaults() Limits {
	return Limits{
		Rate:                 cmp.Or(l.Rate, 20),
		Burst:                cmp.Or(l.Burst, 1000),
		Connections:          cmp.Or(l.Connections, 2000),
		ConnectionsPerSource: cmp.Or(l.ConnectionsPerSource, 256),
		Transactions:         cmp.Or(l.Transactions, 10000),
		IdleTimeout:          cmp.Or(l.IdleTimeout, 2*time.Minute),
		Penalties:            cmp.Or(l.Penalties, 10),
		PasswordFailures:     cmp.Or(l.PasswordFailures, 10),
		BlockTime:            cmp.Or(l.BlockTime, 5*time.Minute),
	}
}

// admission is the guard's decision on a message.
type admission int

const (
	admitNothing     admission = iota
	admitDialogsOnly           // the source is blocked, except for its calls and its known accounts
	admitAll
)

// Guard applies Limits to untrusted sources before their messages are parsed, and blocks sources and
// accounts after failures.
type Guard struct {
	trusted func(netip.Addr) bool
	stats   *counters
	log     *sampledLog

	mu          sync.Mutex
	limits      Limits // Transactions and IdleTimeout are constant
	sources     *ratelimit.Keyed[netip.Prefix, source]
	phones      map[phoneKey]*phone
	connections connectionCount
	attempts    int // at least the sum of len(source.attempts)
}

type source struct {
	limiter     *rate.Limiter
	connections connectionCount
	users       int // calls and bindings

	penalties    failureCount
	firstPenalty time.Time
	accounts     map[string]time.Time // when each last authenticated from the source
	attempts     map[attemptKey]*failureCount
}

// connectionCount lets the connection limits leave out one connection for each registered phone.
type connectionCount struct{ open, registered int }

func (c connectionCount) countUnregistered() int { return c.open - c.registered }

// phone is a flow over which an account has registered.
type phone struct {
	limiter  *rate.Limiter
	bindings map[string]int // by user
}

type phoneKey struct {
	transport Transport
	addr      netip.AddrPort
}

func newGuard(limits Limits, trusted func(netip.Addr) bool, stats *counters, log *sampledLog) *Guard {
	g := &Guard{limits: limits.withDefaults(), trusted: trusted, stats: stats, log: log, phones: map[phoneKey]*phone{}}
	g.sources = &ratelimit.Keyed[netip.Prefix, source]{
		MaxKeys: maxSources, IsIdle: (*source).isIdle, CanEvict: (*source).isUnused,
		New: func() *source { return &source{limiter: g.newLimiter()} },
	}
	return g
}

// SetLimits replaces all limits but Transactions and IdleTimeout.
func (g *Guard) SetLimits(l Limits) {
	l = l.withDefaults()
	g.mu.Lock()
	defer g.mu.Unlock()
	to := &g.limits
	to.Connections, to.ConnectionsPerSource = l.Connections, l.ConnectionsPerSource
	to.Penalties, to.PasswordFailures, to.BlockTime = l.Penalties, l.PasswordFailures, l.BlockTime
	if to.Rate != l.Rate || to.Burst != l.Burst {
		to.Rate, to.Burst = l.Rate, l.Burst
		for _, s := range g.sources.All() {
			s.limiter = g.newLimiter()
		}
	}
}

func (g *Guard) newLimiter() *rate.Limiter {
	return rate.NewLimiter(rate.Limit(g.limits.Rate), g.limits.Burst)
}

func (s *source) isUnused() bool { return s.connections.open == 0 && s.users == 0 }

// isIdle reports whether a source has no state. A block is remembered for a day after its end.
func (s *source) isIdle(now time.Time) bool {
	return s.isUnused() && len(s.accounts)+len(s.attempts) == 0 && now.Sub(s.firstPenalty) > penaltyWindow &&
		now.Sub(s.penalties.blockedUntil) > maxBlockTime && ratelimit.IsRefilled(s.limiter, now)
}

// SourcePrefix returns the source to which an address belongs.
func SourcePrefix(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap()
	prefix, _ := addr.Prefix(min(addr.BitLen(), 64))
	return prefix
}

// findSource returns the entry of an address and creates it if necessary. The caller holds mu.
func (g *Guard) findSource(addr netip.Addr) *source {
	return g.sources.Get(SourcePrefix(addr), time.Now())
}

func (g *Guard) admitMessage(transport Transport, from netip.AddrPort) admission {
	if g.trusted(from.Addr()) {
		return admitAll
	}
	now := time.Now()
	g.mu.Lock()
	s, p := g.findSource(from.Addr()), g.phones[phoneKey{transport, from}]
	allowed := p != nil && p.limiter.AllowN(now, 1) || s.limiter.AllowN(now, 1)
	blocked, inUse := s.penalties.isBlocked(now), s.users+len(s.accounts) > 0
	g.mu.Unlock()
	switch {
	case allowed && !blocked:
		return admitAll
	case allowed && inUse:
		return admitDialogsOnly
	}
	g.stats.rateLimited.Add(1)
	if !blocked {
		g.log.write(slog.LevelWarn, "SIP source exceeded its message rate", "source", from.Addr())
	}
	return admitNothing
}

// admitConnection counts an incoming connection until release is called.
func (g *Guard) admitConnection(addr netip.Addr) (release func(), ok bool) {
	if g.trusted(addr) {
		return func() {}, true
	}
	if g.admitMessage(TCP, netip.AddrPortFrom(addr, 0)) == admitNothing {
		return nil, false
	}
	g.mu.Lock()
	s := g.findSource(addr)
	if ok = g.hasRoomForConnection(s); ok {
		g.connections.open++
		s.connections.open++
	}
	g.mu.Unlock()
	if !ok {
		g.stats.connectionsRefused.Add(1)
		g.log.write(slog.LevelWarn, "SIP connection refused at the connection limit", "source", addr)
		return nil, false
	}
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.connections.open--
		s.connections.open--
	}, true
}

// hasRoomForConnection lets each registered phone open a second connection, even if other sources
// have taken all the rest.
func (g *Guard) hasRoomForConnection(s *source) bool {
	all, own := g.connections.countUnregistered(), s.connections.countUnregistered()
	switch {
	case own >= g.limits.ConnectionsPerSource:
		return false
	case own < s.connections.registered || 2*all < g.limits.Connections:
		return true
	}
	return all < g.limits.Connections && own*crowdedShare < g.limits.ConnectionsPerSource
}

// findTransactionLimit reserves a second Limits.Transactions for registered phones.
func (g *Guard) findTransactionLimit(peer Peer) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.phones[phoneKey{peer.Transport, peer.Addr}] != nil {
		return 2 * g.limits.Transactions
	}
	return g.limits.Transactions
}

// retainSource marks an address as the peer of a call or binding until release is called.
func (g *Guard) retainSource(addr netip.Addr) (release func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.findSource(addr)
	s.users++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		s.users--
	}
}

// retainPhone marks a flow as that of a user's binding until release is called.
func (g *Guard) retainPhone(peer Peer, user string) (release func()) {
	key, connections := phoneKey{peer.Transport, peer.Addr}, 1
	if peer.Transport == UDP {
		connections = 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	s, p := g.findSource(peer.Addr.Addr()), g.phones[key]
	s.rememberAccount(user, time.Now())
	if p == nil {
		p = &phone{limiter: rate.NewLimiter(phoneRate, phoneBurst), bindings: map[string]int{}}
		p.limiter.AllowN(time.Now(), phoneBurst) // or registering anew would gain messages
		g.phones[key] = p
		g.connections.registered += connections
		s.connections.registered += connections
	}
	p.bindings[user]++
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		if p.bindings[user]--; p.bindings[user] == 0 {
			delete(p.bindings, user)
		}
		if len(p.bindings) == 0 {
			delete(g.phones, key)
			g.connections.registered -= connections
			s.connections.registered -= connections
		}
	}
}

// listRegisteredUsers returns the users that have a binding over a flow.
func (g *Guard) listRegisteredUsers(peer Peer) []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	if p := g.phones[phoneKey{peer.Transport, peer.Addr}]; p != nil {
		return slices.Collect(maps.Keys(p.bindings))
	}
	return nil
}

// countUsers returns the number of calls and bindings of a source.
func (g *Guard) countUsers(addr netip.Addr) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.findSource(addr).users
}

// isKnown reports whether an address belongs to a trunk, a call or a binding.
func (g *Guard) isKnown(addr netip.Addr) bool {
	if g.trusted(addr) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.sources.Find(SourcePrefix(addr))
	return s != nil && s.users > 0
}

func (g *Guard) removeIdleSources(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.attempts = 0
	for _, s := range g.sources.All() {
		s.expireAccounts(now)
		g.attempts += len(s.attempts)
	}
	g.sources.RemoveIdle(now)
}
