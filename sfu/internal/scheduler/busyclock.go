package scheduler

import "sync/atomic"

// busyClock is a stopwatch that runs while a shard works. The shard pauses and resumes it in turn,
// and any goroutine may read it.
type busyClock struct {
	// While the clock runs, value is the node's time minus the busy time. While it is paused, value
	// is the bitwise complement of the busy time, and so negative. With one word, a reader cannot see
	// half of a change.
	value atomic.Int64
}

func (c *busyClock) pause(now int64)  { c.value.Store(^c.read(now)) }
func (c *busyClock) resume(now int64) { c.value.Store(now - c.read(now)) }

func (c *busyClock) read(now int64) int64 {
	v := c.value.Load()
	if v < 0 {
		return ^v
	}
	return max(0, now-v)
}
