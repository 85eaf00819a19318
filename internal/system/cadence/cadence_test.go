package cadence

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestIntervalsShareTheirWakeups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		Await(t.Context(), 5*time.Second)
		start := time.Now()
		for i, work := range []time.Duration{0, time.Millisecond, 999 * time.Millisecond} {
			<-time.After(work)
			if Await(t.Context(), time.Second); time.Since(start) != time.Duration(i+1)*time.Second {
				t.Errorf("wake-up %d after %v", i+1, time.Since(start))
			}
		}
		<-time.After(300 * time.Millisecond)
		if short, long := ComputeDelay(250*time.Millisecond), ComputeDelay(time.Minute); short != 200*time.Millisecond || long != 59700*time.Millisecond {
			t.Errorf("delays %v and %v", short, long)
		}
	})
}
