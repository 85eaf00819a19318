package sfu

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
)

// The polling interval grows with the node's load, because larger batches cost less per packet; see
// docs/design/media.md#minimizing-system-calls-and-wake-ups.
const (
	minPollInterval = int64(2 * time.Millisecond)
	maxPollInterval = int64(10 * time.Millisecond)

	// The loads of all shards together, in cores, between which the interval grows. They exclude the cost
	// of sleeping and waking, and that of signaling.
	minBatchingLoad = 0.25
	maxBatchingLoad = 0.35

	pollTuningWindow = int64(100 * time.Millisecond)
	pollSmoothing    = int64(time.Second)

	// A round reads as many datagrams as cause about roundOutput packets, because those all get the same
	// send time.
	minRoundSize, maxRoundSize = 32, 512
	roundOutput                = 2000

	// queuedDatagramSize is what the kernel typically charges to a receive buffer for one datagram.
	queuedDatagramSize = 2304
)

// pollTuner derives a shard's polling interval from the node's busy time and its own socket's counters.
type pollTuner struct {
	buffers udp.Features

	at, busy int64     // at the last call of tuneInterval
	stats    udp.Stats // the same
	load     float64   // smoothed

	roundSize int
}

// tuneInterval returns the interval for the next window. quotaUsed is the used share of the node's CPU
// quota, which counts like the share of a core.
func (p *pollTuner) tuneInterval(now, busy int64, quotaUsed float64, stats udp.Stats) int64 {
	elapsed, received := float64(now-p.at), stats.ReceivedDatagrams-p.stats.ReceivedDatagrams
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
	return max(minPollInterval, int64(interval))
}

// choosePollInterval returns the time between two reads of the socket, or 0 if each datagram is to
// wake the shard.
func (s *shard) choosePollInterval(now int64) int64 {
	if now-s.tuner.at >= pollTuningWindow {
		var busy int64
		for _, other := range s.node.shards {
			busy += other.busy(now)
		}
		stats := s.sock.Stats()
		stats.ReceivedDatagrams, stats.SentDatagrams = stats.ReceivedDatagrams+s.delivered, stats.SentDatagrams+s.output.packets
		s.coalescer.Interval = s.tuner.tuneInterval(now, busy, float64(s.node.quotaPercent.Load())/100, stats)
	}
	if fixed := s.node.cfg.PollInterval; fixed > 0 {
		return int64(fixed)
	}
	if s.tuner.load >= minBatchingLoad { // a shard that rarely sleeps would seem to have few datagrams
		s.uncounted += now - s.backlog.caughtUpAt
	}
	if !s.coalescer.Polls(now - s.uncounted) {
		return 0
	}
	return s.coalescer.Interval
}
