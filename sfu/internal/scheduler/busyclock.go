package scheduler

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// busyClock is a stopwatch that runs while a shard works. The shard pauses and resumes it in turn,
// and any goroutine may read it.
type busyClock struct {
	// While the clock runs, value is the node's time minus the busy time. While it is paused, value
	// is the bitwise complement of the busy time, and so negative. With one word, a reader cannot see
	// half of a change.
	value atomic.Int64
}

func (c *busyClock) pause(now mono.Time)  { c.value.Store(^int64(c.read(now))) }
func (c *busyClock) resume(now mono.Time) { c.value.Store(int64(now.Add(-c.read(now)))) }

func (c *busyClock) read(now mono.Time) time.Duration {
	v := c.value.Load()
	if v < 0 {
		return time.Duration(^v)
	}
	return max(0, now.Sub(mono.Time(v)))
}
