package activity

import (
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// The allowance for one event of one party. Its burst is a large meeting that everyone joins at once.
const (
	entriesPerSecond = 1
	entryBurst       = 5000
	maxAllowances    = 100_000
)

type allowanceKey struct{ party, event string }

// allowances limits the entries of the kind Meeting, which anyone with a link can cause. No two parties
// or events share an allowance, so a flood hides nothing but its own repetitions.
type allowances struct {
	buckets *ratelimit.Keyed[allowanceKey, rate.Limiter]
	queued  map[allowanceKey]int // rows in memory
}

func newAllowances() allowances {
	buckets := ratelimit.NewBuckets[allowanceKey](maxAllowances, entriesPerSecond, entryBurst)
	buckets.CanEvict = func(*rate.Limiter) bool { return true }
	return allowances{buckets, map[allowanceKey]int{}}
}

// acquire reports whether a row may enter a queue that has so many free places. A key never holds more
// places than remain free for the others.
func (a allowances) acquire(key allowanceKey, free int, now time.Time) bool {
	if a.queued[key] >= free || !a.buckets.Get(key, now).AllowN(now, 1) {
		return false
	}
	a.queued[key]++
	return true
}

// release notes that rows have left the queue.
func (a allowances) release(rows []Row) {
	for _, r := range rows {
		if a.queued[r.allowance]--; a.queued[r.allowance] <= 0 {
			delete(a.queued, r.allowance)
		}
	}
}
