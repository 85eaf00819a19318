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
)

// AuditLimiter rate-limits audit records of denied requests, so that clients cannot fill the disk.
// Suppressed records are counted, and the next record carries the count. It is safe for concurrent
// use.
type AuditLimiter struct {
	now   func() time.Time
	limit *rate.Limiter

	mu         sync.Mutex
	suppressed int
}

// NewAuditLimiter returns a limiter that reads the time from now.
func NewAuditLimiter(now func() time.Time) *AuditLimiter {
	return &AuditLimiter{now: now, limit: rate.NewLimiter(auditRecordsPerSecond, auditBurst)}
}

// Admit reports whether to record a denied request. note is a suffix for the record's reason that
// gives the number of records suppressed since the last one.
func (r *AuditLimiter) Admit() (note string, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.limit.AllowN(r.now(), 1) {
		r.suppressed++
		return "", false
	}
	if r.suppressed > 0 {
		note = fmt.Sprintf(" (and %d refusals before that were not recorded)", r.suppressed)
	}
	r.suppressed = 0
	return note, true
}
