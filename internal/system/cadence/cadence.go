// Package cadence makes the frequent checks of a process run at the same moments, because waking an idle
// process costs more than most checks do.
package cadence

import (
	"context"
	"time"
)

// Await sleeps for [ComputeDelay]. It returns false if the context ends first.
func Await(ctx context.Context, interval time.Duration) bool {
	select {
	case <-After(interval):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// After is [Await] for a select statement.
func After(interval time.Duration) <-chan time.Time { return time.After(ComputeDelay(interval)) }

// ComputeDelay shortens a positive interval so that it ends on one of its multiples on the wall clock, where
// the heartbeats of peers arrive too. One of several seconds ends on any whole second, so that the nodes
// of a cluster do not run their larger queries together.
func ComputeDelay(interval time.Duration) time.Duration {
	now := time.Now()
	return interval - now.Sub(now.Truncate(min(interval, time.Second)))
}
