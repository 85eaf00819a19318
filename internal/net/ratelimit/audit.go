package ratelimit

import (
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"
)

const (
	auditRecordsPerSecond = 20
	auditBurst            = 200

	// The allowance of each actor, which no flood of others uses up.
	actorRecordInterval = time.Minute
	actorBurst          = 10
	maxActors           = 10_000
)

// AuditLimiter rate-limits audit records of denied requests, so that clients cannot fill the disk.
// Suppressed records are counted, and the next record carries the count. It is safe for concurrent
// use.
type AuditLimiter struct {
	now   func() time.Time
	limit *rate.Limiter

	mu         sync.Mutex
	actors     *Keyed[string, rate.Limiter]
	suppressed int
}

// NewAuditLimiter returns a limiter that reads the time from now.
func NewAuditLimiter(now func() time.Time) *AuditLimiter {
	return &AuditLimiter{now: now, limit: rate.NewLimiter(auditRecordsPerSecond, auditBurst), actors: NewBuckets[string](maxActors, rate.Every(actorRecordInterval), actorBurst)}
}

// Admit reports whether to record a denied request. actor is an existing account, or empty. note is a
// suffix for the record's reason that gives the number of records suppressed since the last one.
func (r *AuditLimiter) Admit(actor string) (note string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := r.now(); !r.limit.AllowN(now, 1) && !r.admitActor(actor, now) {
		r.suppressed++
		return "", false
	}
	if r.suppressed > 0 {
		note = fmt.Sprintf(" (and %d refusals before that were not recorded)", r.suppressed)
	}
	r.suppressed = 0
	return note, true
}

func (r *AuditLimiter) admitActor(actor string, now time.Time) bool {
	if actor == "" {
		return false
	}
	bucket := r.actors.Get(actor, now)
	return bucket != nil && bucket.AllowN(now, 1)
}
