// Package cadence makes the frequent checks of a process run at the same moments, because waking an idle
// process costs more than most checks do.
package cadence

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// phase keeps the nodes of a cluster from polling their database together.
var phase = rand.N(time.Minute)

// Await sleeps until the next multiple of a positive interval, and so for at most that long. It returns
// false if the context ends first.
func Await(ctx context.Context, interval time.Duration) bool {
	return run.Sleep(ctx, computeDelay(interval))
}

// After is [Await] for a select statement.
func After(interval time.Duration) <-chan time.Time { return time.After(computeDelay(interval)) }

func computeDelay(interval time.Duration) time.Duration {
	now := time.Now().Add(phase)
	return interval - now.Sub(now.Truncate(interval))
}
