package sfu

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/udp"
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
			got := p.tuneInterval(p.at+pollTuningWindow, p.busy+int64(step.load*float64(pollTuningWindow)), step.quota, stats)
			if jump := time.Duration(got - last).Abs(); step.buffer == large && jump > 3*time.Millisecond {
				t.Errorf("%s: the interval jumped by %v", step.name, jump)
			}
			last = got
		}
		if got := time.Duration(last).Round(time.Millisecond); got != step.want {
			t.Errorf("%s: %v, want %v", step.name, got, step.want)
		}
	}
}

func TestSaturatedShardKeepsPolling(t *testing.T) {
	const ms = int64(time.Millisecond)
	s := &shard{node: &Node{}}
	s.coalescer.Interval = maxPollInterval
	for round := range int64(5000) { // of 14 ms of work and 1 ms of sleep
		s.waited.Add(ms)
		s.coalescer.Observe()
		s.tuner.at = round * 15 * ms
		if got := s.choosePollInterval(s.tuner.at); round > 1000 && got != maxPollInterval {
			t.Fatalf("round %d: interval %d ns", round, got)
		}
	}
}
