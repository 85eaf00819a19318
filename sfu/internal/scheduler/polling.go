package scheduler

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// The polling interval grows with the node's load, because larger batches cost less per packet; see
// docs/design/media.md#minimizing-system-calls-and-wake-ups.
const (
	minPollInterval = 2 * time.Millisecond
	maxPollInterval = 10 * time.Millisecond

	// The loads of all shards together, in cores, between which the interval grows. They exclude the cost
	// of sleeping and waking, and that of signaling.
	minBatchingLoad = 0.25
	maxBatchingLoad = 0.35

	pollTuningWindow = 100 * time.Millisecond
	pollSmoothing    = time.Second

	// roundOutput is about how many datagrams a round may send. It is limited because they all get the same
	// send time.
	roundOutput = 2000
	// A round reads as many packets as cause that output, but this input stays within these bounds.
	minRoundSize, maxRoundSize = 32, 512

	// queuedDatagramSize is what the kernel typically charges to a receive buffer for one datagram.
	queuedDatagramSize = 2304
)

// poller holds a shard's choice between polling its socket and waking up for each datagram.
type poller struct {
	interval time.Duration // between two polls; 0 if each datagram wakes the shard
	polledAt mono.Time     // when the socket was last read

	tuner     pollTuner     // chooses the interval
	coalescer udp.Coalescer // decides whether polling at that interval saves wake-ups
	uncounted time.Duration // working time for which the coalescer's clock stood still
}

func (p *poller) nextPollAt() mono.Time { return p.polledAt.Add(p.interval) }

// pollTuner derives a shard's polling interval from the node's busy time and its own socket's counters.
type pollTuner struct {
	buffers udp.Features

	at    mono.Time
	busy  time.Duration // at the last call of tuneInterval
	stats udp.Stats     // the same
	load  float64       // smoothed

	roundSize int
}

// tuneInterval returns the interval for the next window. quotaUsed is the used share of the node's CPU
// quota, which counts like the share of a core.
func (p *pollTuner) tuneInterval(now mono.Time, busy time.Duration, quotaUsed float64, stats udp.Stats) time.Duration {
	elapsed, received := float64(now.Sub(p.at)), stats.ReceivedDatagrams-p.stats.ReceivedDatagrams
	p.load += (max(float64(busy-p.busy)/elapsed, quotaUsed) - p.load) * min(1, elapsed/float64(pollSmoothing))
	share := min(1, (p.load-minBatchingLoad)/(maxBatchingLoad-minBatchingLoad))
	interval := float64(minPollInterval) + share*float64(maxPollInterval-minPollInterval)

	// One interval's datagrams must fit the socket's buffers, of which Linux grants twice the nominal size.
	fitBuffer := func(size int, bytes uint64) {
		if size > 0 && bytes > 0 {
			interval = min(interval, elapsed*float64(size)/float64(bytes))
		}
	}
	fitBuffer(p.buffers.ReceiveBuffer, queuedDatagramSize*received)
	fitBuffer(p.buffers.SendBuffer, stats.SentBytes-p.stats.SentBytes)

	p.roundSize = int(min(maxRoundSize, roundOutput*received/max(1, stats.SentDatagrams-p.stats.SentDatagrams)))
	p.at, p.busy, p.stats = now, busy, stats
	return max(minPollInterval, time.Duration(interval))
}

// RoundSize returns the number of packets after which a round stops reading its queues.
func (s *Scheduler) RoundSize() int { return max(minRoundSize, s.poller.tuner.roundSize) }

// choosePollInterval sets the polling interval for the next sleep.
func (s *Scheduler) choosePollInterval(now mono.Time) {
	p, g := &s.poller, s.group
	if now.Sub(p.tuner.at) >= pollTuningWindow {
		p.coalescer.Interval = p.tuner.tuneInterval(now, g.sumBusyTime(now), float64(g.quotaPercent.Load())/100, s.shard.Traffic()).Nanoseconds()
	}
	if p.interval = g.FixedPollInterval; p.interval > 0 {
		return
	}
	if p.tuner.load >= minBatchingLoad { // a shard that rarely sleeps would seem to have few datagrams
		p.uncounted += now.Sub(s.backlog.caughtUpAt)
	}
	if p.coalescer.Polls(int64(now.Add(-p.uncounted))) {
		p.interval = time.Duration(p.coalescer.Interval)
	}
}
