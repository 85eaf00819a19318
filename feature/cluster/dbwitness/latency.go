package dbwitness

import (
	"slices"
	"time"
)

const (
	latencySamples = 10 // reports
	// A report stalls if it takes stallMargin longer than the fastest, as it does after a retransmission
	// timeout or two (RFC 6298).
	stallMargin = 500 * time.Millisecond
	stallMemory = 5 * time.Second
)

// recordLatency notes the duration of a report. The lock is held.
func (w *Witness) recordLatency(d time.Duration) {
	w.latencies = append(w.latencies[max(len(w.latencies)-latencySamples+1, 0):], d)
	if d > slices.Min(w.latencies)+stallMargin {
		w.stalledAt = time.Now()
	}
}

// GetLatency returns the least time that a recent write of one statement took, or 0 without the database.
func (w *Witness) GetLatency() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.nodes == nil {
		return 0
	}
	return slices.Min(w.latencies)
}

// IsStalling reports whether the database is unavailable, or a recent write took far longer than others.
func (w *Witness) IsStalling() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.nodes == nil || time.Since(w.stalledAt) < stallMemory
}

// SetSuspended closes the connection and keeps it closed, or undoes that. The other nodes then take this
// one for stopped.
func (w *Witness) SetSuspended(suspended bool) { w.isSuspended.Store(suspended) }
