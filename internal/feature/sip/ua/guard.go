package ua

import (
	"cmp"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/ratelimit"
)

const (
	penaltyWindow = 10 * time.Minute
	maxBlockTime  = 24 * time.Hour
	// maxSources bounds the table, which spoofed UDP sources can fill.
	maxSources = 1 << 16
)

func (l Limits) withDefaults() Limits {
	return Limits{
		Rate:                 cmp.Or(l.Rate, 20),
		Burst:                cmp.Or(l.Burst, 100),
		Connections:          cmp.Or(l.Connections, 2000),
		ConnectionsPerSource: cmp.Or(l.ConnectionsPerSource, 32),
		Transactions:         cmp.Or(l.Transactions, 10000),
		IdleTimeout:          cmp.Or(l.IdleTimeout, 2*time.Minute),
		Penalties:            cmp.Or(l.Penalties, 10),
		BlockTime:            cmp.Or(l.BlockTime, 5*time.Minute),
	}
}

// admission is the guard's decision on a message.
type admission int

const (
	admitNothing     admission = iota
	admitDialogsOnly           // the source is blocked but has calls
	admitAll
)

// guard applies Limits to untrusted sources before their messages are parsed.
type guard struct {
	limits  Limits
	trusted func(netip.Addr) bool
	stats   *counters
	log     *sampledLog

	mu          sync.Mutex
	sources     *ratelimit.Keyed[netip.Prefix, source]
	connections int
}

type source struct {
	limiter      *rate.Limiter
	connections  int
	users        int // calls and bindings
	penalties    int
	firstPenalty time.Time
	blockTime    time.Duration
	blockedUntil time.Time
}

func newSourceTable(limits Limits) *ratelimit.Keyed[netip.Prefix, source] {
	return &ratelimit.Keyed[netip.Prefix, source]{
		MaxKeys: maxSources, IsIdle: (*source).isIdle, CanEvict: (*source).isUnused,
		New: func() *source { return &source{limiter: rate.NewLimiter(rate.Limit(limits.Rate), limits.Burst)} },
	}
}

func (s *source) isUnused() bool { return s.connections == 0 && s.users == 0 }

// isIdle reports whether a source has no state. A block is remembered for a day after its end.
func (s *source) isIdle(now time.Time) bool {
	return s.isUnused() && now.Sub(s.firstPenalty) > penaltyWindow && now.Sub(s.blockedUntil) > maxBlockTime && ratelimit.IsRefilled(s.limiter, now)
}

func sourcePrefix(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap()
	prefix, _ := addr.Prefix(min(addr.BitLen(), 64))
	return prefix
}

// findSource returns the entry of an address and creates it if necessary. The caller holds mu.
func (g *guard) findSource(addr netip.Addr) *source {
	return g.sources.Get(sourcePrefix(addr), time.Now())
}

func (g *guard) admitMessage(addr netip.Addr) admission {
	if g.trusted(addr) {
		return admitAll
	}
	now := time.Now()
	g.mu.Lock()
	s := g.findSource(addr)
	allowed, blocked, inUse := s.limiter.AllowN(now, 1), now.Before(s.blockedUntil), s.users > 0
	g.mu.Unlock()
	switch {
	case allowed && !blocked:
		return admitAll
	case allowed && inUse:
		return admitDialogsOnly
	}
	g.stats.rateLimited.Add(1)
	if !blocked {
		g.log.write(slog.LevelWarn, "SIP source exceeded its message rate", "source", addr)
	}
	return admitNothing
}

// admitConnection counts an incoming connection until release is called.
func (g *guard) admitConnection(addr netip.Addr) (release func(), ok bool) {
	if g.trusted(addr) {
		return func() {}, true
	}
	if g.admitMessage(addr) == admitNothing {
		return nil, false
	}
	g.mu.Lock()
	s := g.findSource(addr)
	ok = g.connections < g.limits.Connections && s.connections < g.limits.ConnectionsPerSource
	if ok {
		g.connections++
		s.connections++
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
		g.connections--
		s.connections--
	}, true
}

// retainSource marks an address as the peer of a call or binding until release is called.
func (g *guard) retainSource(addr netip.Addr) (release func()) {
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

// countUsers returns the number of calls and bindings of a source.
func (g *guard) countUsers(addr netip.Addr) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.findSource(addr).users
}

// isKnown reports whether an address belongs to a trunk, a call or a binding.
func (g *guard) isKnown(addr netip.Addr) bool {
	if g.trusted(addr) {
		return true
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	s := g.sources.Find(sourcePrefix(addr))
	return s != nil && s.users > 0
}

func (g *guard) penalize(addr netip.Addr) {
	if g.trusted(addr.Unmap()) {
		return
	}
	now := time.Now()
	g.mu.Lock()
	s := g.findSource(addr)
	if now.Sub(s.firstPenalty) > penaltyWindow {
		s.penalties, s.firstPenalty = 0, now
	}
	s.penalties++
	if s.penalties < g.limits.Penalties || now.Before(s.blockedUntil) {
		g.mu.Unlock()
		return
	}
	duration := min(max(2*s.blockTime, g.limits.BlockTime), maxBlockTime)
	s.penalties, s.blockTime, s.blockedUntil = 0, duration, now.Add(duration)
	g.mu.Unlock()
	g.stats.blocks.Add(1)
	g.log.write(slog.LevelWarn, "SIP source blocked", "source", sourcePrefix(addr), "duration", duration)
}

func (g *guard) removeIdleSources(now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.sources.RemoveIdle(now)
}
