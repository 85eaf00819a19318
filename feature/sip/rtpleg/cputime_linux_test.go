package rtpleg

import (
	"testing"
	"time"
)

// The clock measures the CPU time of its own work, which a tick that waits does not have.
func TestClockCountsCostlyTicks(t *testing.T) {
	for name, c := range map[string]struct {
		work   func()
		costly bool
	}{
		"computing": {func() {
			for start := readThreadCPUTime(); readThreadCPUTime()-start <= costlyTick; {
			}
		}, true},
		"waiting": {func() { <-time.After(costlyTick + time.Millisecond) }, false},
	} {
		ticks := 0
		clock, stop := newClock(nil, new(engineCounters)), make(chan struct{})
		run := func() {
			c.work()
			if ticks++; ticks == costlyLimit {
				close(stop)
			}
		}
		clock.tasks.list.Store(&[]*task{{run: run, emergency: func() bool { return false }}})
		clock.run(stop)
		clock.close()
		if got := clock.load.cautionEndsAt > 0; got != c.costly {
			t.Errorf("%s: %d of %d ticks are costly", name, clock.load.costly.count, ticks)
		}
	}
}
