package run

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for a duration. It reports false if the context ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Backoff spaces the attempts of an operation that fails. The delay doubles from Shortest, which must
// be positive, to Longest. Each wait is a random 50 to 150 % of it, so that clients that have failed
// together do not retry together.
type Backoff struct {
	Shortest, Longest time.Duration
	// Steady is the duration of an attempt after which the delay starts again at Shortest. If it is
	// zero, only Reset does that.
	Steady time.Duration

	next time.Duration
}

// Wait sleeps after an attempt that has lasted for a duration. It reports false if the context ends
// first.
func (b *Backoff) Wait(ctx context.Context, lasted time.Duration) bool {
	return Sleep(ctx, b.Next(lasted))
}

// Next returns the wait after an attempt that has lasted for a duration.
func (b *Backoff) Next(lasted time.Duration) time.Duration {
	if b.next == 0 || b.Steady > 0 && lasted >= b.Steady {
		b.next = b.Shortest
	}
	wait := b.next/2 + rand.N(b.next)
	b.next = min(2*b.next, b.Longest)
	return wait
}

// Reset starts the delay again at Shortest.
func (b *Backoff) Reset() { b.next = 0 }
