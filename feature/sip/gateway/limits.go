package gateway

import (
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// budget is a token bucket's size and refill interval.
type budget struct {
	burst    int
	interval time.Duration
}

// A bucket is kept as the time at which it will be full again. It can be overdrawn, so that
// concurrent lookups cannot raise the average rate.
func (b budget) isSpent(fullAt, now time.Time) bool {
	return fullAt.Sub(now) > time.Duration(b.burst-1)*b.interval
}

func (b budget) spend(fullAt, now time.Time) time.Time {
	if fullAt.Before(now) {
		fullAt = now
	}
	return fullAt.Add(b.interval)
}

var (
	callerBudget = budget{burst: 9, interval: 5 * time.Minute}
	groupBudget  = budget{burst: 300, interval: time.Second}
	logBudget    = budget{burst: 50, interval: time.Second}
)

const (
	maxTrackedCallers = 100000
	maxTrackedCodes   = 4096
)

// guesser identifies the origin of a meeting code.
type guesser struct {
	// group is a trunk, or stands for all accounts or all unauthenticated sources.
	group string
	// caller is a number, an account or a source prefix. Withheld numbers share the empty string.
	caller string
}

// Values of guesser.group.
const (
	accountsGroup = "accounts"
	directGroup   = "unauthenticated"
	// transferredGroup has the callees that a transfer has brought to the code prompt.
	transferredGroup = "transferred"
)

func newDirectGuesser(source netip.Addr) guesser {
	if prefix := ratelimit.SourceOfAddr(source); prefix.IsValid() {
		return guesser{directGroup, prefix.String()}
	}
	return guesser{directGroup, source.String()}
}

// guessLimiter limits wrong meeting codes per caller and per group.
//
// Caller IDs can be forged, so a group has a budget too. Spending it must not lock out the group's
// other callers: they get one attempt each until it has recovered.
type guessLimiter struct {
	mu      sync.Mutex
	callers ratelimit.Keyed[guesser, time.Time] // if it is full, only the group's budget applies to a new caller
	groups  map[string]time.Time
	codes   map[guesser]struct{} // by group, with the wrong code in place of the caller
}

func newGuessLimiter() *guessLimiter {
	return &guessLimiter{
		callers: ratelimit.Keyed[guesser, time.Time]{MaxKeys: maxTrackedCallers, New: func() *time.Time { return new(time.Time) }, IsIdle: (*time.Time).Before},
		groups:  map[string]time.Time{}, codes: map[guesser]struct{}{},
	}
}

// allow reports whether the guesser may try a code.
func (l *guessLimiter) allow(g guesser, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	var fullAt time.Time
	if tracked := l.callers.Find(g); tracked != nil {
		fullAt = *tracked
	}
	if groupBudget.isSpent(l.groups[g.group], now) {
		return !fullAt.After(now)
	}
	// All callers who withhold their number would otherwise suffer for one of them.
	return g.caller == "" || !callerBudget.isSpent(fullAt, now)
}

// charge counts a wrong code. A repeated one is free: it gains a guesser nothing, and comes from
// an expired invitation or a dial-in number that looks like a code.
func (l *guessLimiter) charge(g guesser, code string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, repeated := l.codes[guesser{g.group, code}]; repeated {
		return
	}
	if len(l.codes) >= maxTrackedCodes {
		clear(l.codes)
	}
	l.codes[guesser{g.group, code}] = struct{}{}
	if fullAt := l.callers.Get(g, now); fullAt != nil && !callerBudget.isSpent(*fullAt, now.Add(time.Hour)) {
		*fullAt = callerBudget.spend(*fullAt, now)
	}
	// A group is overdrawn by at most a minute, so that it recovers soon after an attack.
	if fullAt := l.groups[g.group]; !groupBudget.isSpent(fullAt, now.Add(time.Minute)) {
		l.groups[g.group] = groupBudget.spend(fullAt, now)
	}
}

// listSpent returns the callers that have spent their budgets, with the time of their next attempt.
func (l *guessLimiter) listSpent(now time.Time) map[guesser]time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	spent := map[guesser]time.Time{}
	for g, fullAt := range l.callers.All() {
		if callerBudget.isSpent(*fullAt, now) {
			spent[g] = fullAt.Add(-time.Duration(callerBudget.burst-1) * callerBudget.interval)
		}
	}
	return spent
}

// refill restores a caller's budget, and reports whether it was spent.
func (l *guessLimiter) refill(g guesser, now time.Time) (wasSpent bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if fullAt := l.callers.Find(g); fullAt != nil {
		wasSpent, *fullAt = callerBudget.isSpent(*fullAt, now), time.Time{}
	}
	return wasSpent
}

// logLimiter bounds the log lines that unauthenticated sources can cause.
type logLimiter struct {
	mu         sync.Mutex
	fullAt     time.Time
	suppressed int
}

// allow reports whether a line may be written, and how many were suppressed since the last one.
func (l *logLimiter) allow(now time.Time) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if logBudget.isSpent(l.fullAt, now) {
		l.suppressed++
		return 0, false
	}
	l.fullAt = logBudget.spend(l.fullAt, now)
	suppressed, l.suppressed = l.suppressed, 0
	return suppressed, true
}
