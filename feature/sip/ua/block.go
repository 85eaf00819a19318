package ua

import (
	"log/slog"
	"maps"
	"net/netip"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// A wrong password counts against its user name at its source, so that it does not affect the other
// phones behind a NAT. Two rules keep that from helping a guesser: such failures are remembered for a
// day, and only a few user names of a source are counted separately. The rest count against the source.

const (
	penaltyWindow = 10 * time.Minute
	maxBlockTime  = 24 * time.Hour
	// accountMemory is how long an account that has authenticated is exempt from a block of its source.
	accountMemory = 7 * 24 * time.Hour
	// maxAttempts bounds the failure counts of user names that are not known at their sources.
	maxAttempts = 1 << 16
	// maxUserBytes is more than the length of any account's user name.
	maxUserBytes = 65
)

// Block refuses the new requests of a source, or of one user name at a source.
type Block struct {
	Source       netip.Prefix
	User         string // empty for the whole source; it need not name an account
	Since, Until time.Time
}

// attemptKey identifies the password attempts that are counted together within a source.
type attemptKey struct {
	user string
	// registered separates the flows of the user's bindings, so that a neighbor cannot block them.
	registered bool
}

// failureCount turns failures into blocks of doubling duration.
type failureCount struct {
	count        int
	failedAt     time.Time
	blockTime    time.Duration
	blockedUntil time.Time
}

func (f *failureCount) isBlocked(now time.Time) bool { return now.Before(f.blockedUntil) }

// addFailure reports whether a block begins.
func (f *failureCount) addFailure(limit int, firstBlock time.Duration, now time.Time) bool {
	if f.count, f.failedAt = f.count+1, now; f.count < limit || f.isBlocked(now) {
		return false
	}
	f.count, f.blockTime = 0, min(max(2*f.blockTime, firstBlock), maxBlockTime)
	f.blockedUntil = now.Add(f.blockTime)
	return true
}

func (s *source) rememberAccount(user string, now time.Time) {
	if s.accounts == nil {
		s.accounts = map[string]time.Time{}
	}
	s.accounts[strings.Clone(user)] = now
}

func (s *source) hasAccount(user string) bool { return !s.accounts[user].IsZero() }

func (s *source) expireAccounts(now time.Time) {
	maps.DeleteFunc(s.accounts, func(_ string, at time.Time) bool { return now.Sub(at) > accountMemory })
	maps.DeleteFunc(s.attempts, func(_ attemptKey, f *failureCount) bool {
		return now.Sub(f.failedAt) > maxBlockTime && now.Sub(f.blockedUntil) > maxBlockTime
	})
}

// Penalize counts an offense, such as a call to a number without a route, against an untrusted source.
// After Limits.Penalties offenses the source is blocked, except for its calls and its known accounts.
func (g *Guard) Penalize(addr netip.Addr) {
	if g.trusted(addr.Unmap()) {
		return
	}
	g.mu.Lock()
	duration := g.addPenalty(g.findSource(addr), time.Now())
	g.mu.Unlock()
	g.reportBlock(addr, "", duration)
}

// addPenalty returns the duration of a block that begins, or 0. The caller holds mu.
func (g *Guard) addPenalty(s *source, now time.Time) time.Duration {
	if now.Sub(s.firstPenalty) > penaltyWindow {
		s.penalties.count, s.firstPenalty = 0, now
	}
	if !s.penalties.addFailure(g.limits.Penalties, g.limits.BlockTime, now) {
		return 0
	}
	return s.penalties.blockTime
}

func (g *Guard) reportBlock(addr netip.Addr, user string, duration time.Duration) {
	switch {
	case duration == 0:
	case user == "":
		g.stats.blocks.Add(1)
		g.log.write(slog.LevelWarn, "SIP source blocked", "source", SourcePrefix(addr), "duration", duration)
	default:
		g.stats.accountBlocks.Add(1)
		g.log.write(slog.LevelWarn, "SIP account blocked at a source", "account", user, "source", SourcePrefix(addr), "duration", duration)
	}
}

// recordAttempt counts the result of a password check. If it returns the remaining time of a block,
// the peer must not learn that result.
func (g *Guard) recordAttempt(peer Peer, user string, correct bool) (blockedFor time.Duration) {
	addr, now := peer.Addr.Addr(), time.Now()
	if g.trusted(addr) {
		return 0
	}
	g.mu.Lock()
	s, p := g.findSource(addr), g.phones[phoneKey{peer.Transport, peer.Addr}]
	key := attemptKey{limitUser(user), p != nil && p.bindings[user] > 0}
	var begun time.Duration
	switch f := s.attempts[key]; {
	case s.penalties.isBlocked(now) && !s.hasAccount(user):
		blockedFor = s.penalties.blockedUntil.Sub(now)
	case f != nil && f.isBlocked(now):
		blockedFor = f.blockedUntil.Sub(now)
	case correct: // keeps the count, which the refreshes of a phone would otherwise reset for a neighbor
		s.rememberAccount(user, now)
	default:
		if f = g.findAttempts(s, key); f == nil {
			key.user, begun = "", g.addPenalty(s, now)
		} else if f.addFailure(g.limits.PasswordFailures, g.limits.BlockTime, now) {
			begun = f.blockTime
		}
	}
	g.mu.Unlock()
	g.reportBlock(addr, key.user, begun)
	return blockedFor
}

// findAttempts returns nil if the key's failures count against the source. The caller holds mu.
func (g *Guard) findAttempts(s *source, key attemptKey) *failureCount {
	hasRoom := len(s.attempts) < g.limits.Penalties+len(s.accounts) && g.attempts < maxAttempts
	if s.attempts[key] == nil && key.user != "" && (hasRoom || s.hasAccount(key.user)) {
		if s.attempts == nil {
			s.attempts = map[attemptKey]*failureCount{}
		}
		s.attempts[key] = new(failureCount)
		g.attempts++
	}
	return s.attempts[key]
}

// limitUser returns a printable copy of a user name from the network.
func limitUser(user string) string {
	return strings.Clone(sipmsg.Printable(user[:min(len(user), maxUserBytes)]))
}

// hasAuthenticated reports whether an account is known at a source.
func (g *Guard) hasAuthenticated(addr netip.Addr, user string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.findSource(addr).hasAccount(user)
}

// IsBlocked reports whether a source is blocked. Its INVITEs still reach the handler if they name a
// known account in From, and must then be authenticated.
func (g *Guard) IsBlocked(addr netip.Addr) bool {
	if g.trusted(addr) {
		return false
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.findSource(addr).penalties.isBlocked(time.Now())
}

// ListBlocks returns the active blocks in no particular order. A user can have two at one source.
func (g *Guard) ListBlocks() (blocks []Block) {
	now := time.Now()
	add := func(source netip.Prefix, user string, f *failureCount) {
		if f.isBlocked(now) {
			blocks = append(blocks, Block{source, user, f.blockedUntil.Add(-f.blockTime), f.blockedUntil})
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for prefix, s := range g.sources.All() {
		add(prefix, "", &s.penalties)
		for key, f := range s.attempts {
			add(prefix, key.user, f)
		}
	}
	return blocks
}

// ForgetFailures resets the counts that match, and reports whether that has lifted a block. The
// arguments of match are as in Block, and it must not call the Guard.
func (g *Guard) ForgetFailures(match func(source netip.Prefix, user string) bool) (lifted bool) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	for prefix, s := range g.sources.All() {
		if match(prefix, "") {
			lifted = lifted || s.penalties.isBlocked(now)
			s.penalties = failureCount{}
		}
		for key, f := range s.attempts {
			if match(prefix, key.user) {
				lifted = lifted || f.isBlocked(now)
				delete(s.attempts, key)
			}
		}
	}
	return lifted
}
