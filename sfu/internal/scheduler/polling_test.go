package scheduler

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

func TestPollIntervalFollowsTheLoad(t *testing.T) {
	const large, small = 4 << 20, 212_992 // the second is Linux's default limit
	var p pollTuner
	last := minPollInterval
	for _, step := range []struct {
		name             string
		load, quota      float64
		buffer           int
		datagrams, bytes uint64 // received and sent in a window
		want             time.Duration
	}{
		{"light", 0.2, 0, large, 200, 1e6, 2 * time.Millisecond},
		{"in between", (minBatchingLoad + maxBatchingLoad) / 2, 0, large, 300, 2e6, 6 * time.Millisecond},
		{"half a core", 0.5, 0, large, 600, 4e6, 10 * time.Millisecond},
		{"light again", 0.1, 0, large, 200, 1e6, 2 * time.Millisecond},
		{"half of a quota", 0.1, 0.5, large, 200, 1e6, 10 * time.Millisecond},
		{"small receive buffer", 0.7, 0, small, 2300, 1e6, 4 * time.Millisecond},
		{"small send buffer", 0.7, 0, small, 200, 7e6, 3 * time.Millisecond},
	} {
		p.buffers = udp.Features{ReceiveBuffer: step.buffer, SendBuffer: step.buffer}
		for range 60 {
			stats := udp.Stats{ReceivedDatagrams: p.stats.ReceivedDatagrams + step.datagrams, SentBytes: p.stats.SentBytes + step.bytes}
			got := p.tuneInterval(p.at.Add(pollTuningWindow), p.busy+time.Duration(step.load*float64(pollTuningWindow)), step.quota, stats)
			if jump := (got - last).Abs(); step.buffer == large && jump > 3*time.Millisecond {
				t.Errorf("%s: the interval jumped by %v", step.name, jump)
			}
			last = got
		}
		if got := last.Round(time.Millisecond); got != step.want {
			t.Errorf("%s: %v, want %v", step.name, got, step.want)
		}
	}
}

func TestShardPollsWhenSaturatedAndNotWhenLight(t *testing.T) {
	for _, c := range []struct{ work, sleep, interval, want time.Duration }{
		{14e6, 1e6, maxPollInterval, maxPollInterval},
		{0.1e6, 0.75e6, minPollInterval, 0},
	} {
		s := &Scheduler{group: &Group{}}
		s.poller.coalescer.Interval, s.poller.tuner.load = int64(c.interval), float64(c.work)/float64(c.work+c.sleep)
		for round := range 5000 {
			s.backlog.recordPause(s.poller.tuner.at, s.poller.tuner.at.Add(c.sleep))
			s.poller.coalescer.Observe()
			s.poller.tuner.at = s.poller.tuner.at.Add(c.sleep + c.work)
			s.choosePollInterval(s.poller.tuner.at)
			if got := s.poller.interval; round > 1000 && got != c.want {
				t.Fatalf("%+v, round %d: interval %d ns", c, round, got)
			}
		}
	}
}
