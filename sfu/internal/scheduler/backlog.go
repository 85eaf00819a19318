package scheduler

import "time"

// maxCatchUp is how long a shard may work without emptying its queues before it counts as behind. No
// packet waits longer meanwhile, and jitter buffers absorb that much.
const maxCatchUp = int64(50 * time.Millisecond)

// backlogMeter measures how long a shard is behind its input. Utilization does not show it: a shard
// that polls stops sleeping as soon as a round takes its interval, although it still keeps up.
type backlogMeter struct {
	caughtUpAt int64
	behind     int64 // in total, until caughtUpAt
}

// measure returns the total time for which the shard has been behind.
func (b *backlogMeter) measure(now int64) int64 {
	return b.behind + max(0, now-b.caughtUpAt-maxCatchUp)
}

// recordPause records that the shard's queues were empty, and when it went back to work.
func (b *backlogMeter) recordPause(from, until int64) {
	b.behind, b.caughtUpAt = b.measure(from), until
}
