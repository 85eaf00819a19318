package scheduler

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// maxCatchUp is how long a shard may work without emptying its queues before it counts as behind. No
// packet waits longer meanwhile, and jitter buffers absorb that much.
const maxCatchUp = 50 * time.Millisecond

// backlogMeter measures how long a shard is behind its input. Utilization does not show it: a shard
// that polls stops sleeping as soon as a round takes its interval, although it still keeps up.
type backlogMeter struct {
	caughtUpAt mono.Time
	behind     time.Duration // in total, until caughtUpAt
}

// measure returns the total time for which the shard has been behind.
func (b *backlogMeter) measure(now mono.Time) time.Duration {
	return b.behind + max(0, now.Sub(b.caughtUpAt)-maxCatchUp)
}

// recordPause records that the shard's queues were empty, and when it went back to work.
func (b *backlogMeter) recordPause(from, until mono.Time) {
	b.behind, b.caughtUpAt = b.measure(from), until
}
