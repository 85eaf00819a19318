package api

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	// burstSeconds is how much of its rate an account can save up.
	burstSeconds = 10
	// maxLimitedAccounts bounds the table. Beyond it, an account replaces the bucket of another.
	maxLimitedAccounts = 1 << 17
)

// limiter is a token bucket per account.
type limiter struct {
	perSecond int

	mu      sync.Mutex
	buckets *ratelimit.Keyed[string, rate.Limiter]
}

func newLimiter(perSecond int) *limiter {
	buckets := ratelimit.NewBuckets[string](maxLimitedAccounts, rate.Limit(perSecond), burstSeconds*perSecond)
	buckets.CanEvict = func(*rate.Limiter) bool { return true }
	return &limiter{perSecond: perSecond, buckets: buckets}
}

func (l *limiter) allow(account string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	return l.buckets.Get(account, now).AllowN(now, 1)
}
