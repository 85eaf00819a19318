package udp

import (
	"math/rand/v2"
	"testing"
	"time"
)

// simulate runs a thread over arrivals for ten seconds. It returns its wake-ups a second, the share
// of datagrams that waited, and the longest wait.
func simulate(c *Coalescer, start int64, gap func() int64) (wakeups, delayed float64, longest int64) {
	const seconds = 10
	now, next, total := start, start+gap(), 0.0
	for now < start+seconds*int64(time.Second) {
		if c.Polls(now) {
			now += c.Interval
		} else {
			now = next
		}
		wakeups++
		if next <= now {
			c.Observe()
		}
		for ; next <= now; next += gap() {
			total++
			if next < now {
				delayed++
				longest = max(longest, now-next)
			}
		}
	}
	return wakeups / seconds, delayed / total, longest
}

func poisson(perSecond float64) func() int64 {
	r := rand.New(rand.NewPCG(1, 2))
	return func() int64 { return 1 + int64(r.ExpFloat64()/perSecond*1e9) }
}

func TestCoalescerPollsOnlyWhenThatSavesWakeups(t *testing.T) {
	const interval = int64(2 * time.Millisecond)
	c := &Coalescer{Interval: interval}
	if _, delayed, _ := simulate(c, 0, poisson(700)); delayed != 0 {
		t.Errorf("a light load: %.3f of the datagrams waited", delayed)
	}

	c = &Coalescer{Interval: interval}
	wakeups, _, longest := simulate(c, 0, poisson(7000))
	if wakeups > 600 || longest > interval {
		t.Errorf("a dense load: %.0f wake-ups a second, longest wait %d ns", wakeups, longest)
	}
	if _, delayed, _ := simulate(c, 10*int64(time.Second), poisson(700)); delayed > 0.03 {
		t.Errorf("a light load after a dense one: %.3f of the datagrams waited", delayed)
	}

	n := 0
	bursts := func() int64 { // 100 datagrams at once, 200 times a second
		if n++; n%100 != 0 {
			return 0
		}
		return int64(5 * time.Millisecond)
	}
	if _, delayed, _ := simulate(&Coalescer{Interval: interval}, 0, bursts); delayed != 0 {
		t.Errorf("bursts: %.3f of the datagrams waited", delayed)
	}
}
