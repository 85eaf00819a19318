package bwe

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// maxDrainPause is how long video waits in stateDrain. It then resumes at the lower target.
	maxDrainPause = 350 * time.Millisecond
	// maxDrainTime is how long stateDrain lasts at most.
	maxDrainTime = 1500 * time.Millisecond
	// drainedQueue is the queuing delay at which stateDrain ends. The lower target drains the rest.
	drainedQueue = 100 * time.Millisecond
	// Packets sent drainCheckTime after the pause began must find a queue that is minDrained shorter than its peak.
	drainCheckTime = 300 * time.Millisecond
	minDrained     = 50 * time.Millisecond
	// drainPacingTime is how long congestedPacingFactor applies, from the start of stateDrain.
	drainPacingTime = 2 * time.Second
	// minFirstRate bounds the first measurement, which may rest on one packet, as a fraction of the send rate.
	minFirstRate = 0.18

	// The drain rate is measured over at least this time and this many bytes.
	minDrainSample      = 60 * time.Millisecond
	minDrainSampleBytes = 2000
)

// drainState belongs to stateDrain. The packets that were queued when it began (the backlog) leave the
// bottleneck back to back, so their arrival times measure its capacity.
type drainState struct {
	startedAt    mono.Time
	targetBefore Bitrate
	ackedBefore  Bitrate
	firstRate    Bitrate       // the capacity according to the last few packets before startedAt
	peak         time.Duration // of the queuing delay

	// The part of the backlog that has arrived.
	first, last packetResult
	bytes       int // after the first packet
}

func (d *drainState) isRecent(now mono.Time) bool {
	return d.startedAt != 0 && now.Sub(d.startedAt) < drainPacingTime
}

// addPacket takes a packet that has arrived, and its queuing delay.
func (c *rateController) addPacket(p packetResult, queue time.Duration) {
	switch d := &c.drain; {
	case c.state != stateDrain || p.sent >= d.startedAt.Truncate(time.Microsecond) || queue <= minThreshold:
	case d.first.sent == 0:
		d.first, d.last = p, p
	default:
		d.last.sent, d.last.arrival, d.bytes = max(d.last.sent, p.sent), max(d.last.arrival, p.arrival), d.bytes+p.size
	}
}

// measureRate returns the bitrate at which the backlog arrives. That is the capacity only if the backlog
// arrives more slowly than it was sent; otherwise, or if too little has arrived, the result is 0.
func (d *drainState) measureRate() Bitrate {
	took := d.last.arrival.Sub(d.first.arrival)
	if took < minDrainSample || d.bytes < minDrainSampleBytes || 10*took <= 11*d.last.sent.Sub(d.first.sent) {
		return 0
	}
	return RateOf(d.bytes, took)
}

func (c *rateController) enterDrain(o *observation) {
	rate := max(cmp.Or(o.burstRate, o.burstAcked), minFirstRate*o.recentSent)
	c.state, c.drain = stateDrain, drainState{startedAt: o.now, targetBefore: c.target, ackedBefore: o.acked, firstRate: rate}
	c.events |= eventDrainStarted
	c.decrease(rate, o)
}

// updateDrain sets the target from the drain rate, and leaves stateDrain if the queue is gone or does not shrink.
func (c *rateController) updateDrain(o *observation) {
	d := &c.drain
	rate := d.measureRate()
	if rate > 0 {
		c.capacity = linkCapacity{rate, o.now}
		c.recordCapacityDrop(rate, o.now)
		c.set(min(beta*rate, max(c.target, c.decreases.targetBefore)))
	}
	if o.groupSentAt <= d.startedAt.Add(drainCheckTime) {
		d.peak = max(d.peak, o.latest)
	} else if o.latest > d.peak-minDrained && d.peak < maxSharedQueue {
		c.enterCompete(o)
		return
	}
	if max(o.latest, o.lateness, (c.target/beta).TimeFor(int64(o.backlog))) < max(o.threshold, drainedQueue) {
		if d.firstRate < displacedShare*c.decreases.ackedBefore {
			c.recordCapacityDrop(d.firstRate, o.now) // no competing flow takes so much at once, and its queue would stay
		}
		if o.latest < d.peak-minDrained && c.target <= c.floor { // the pause has helped, so the floor may be too high
			rate = cmp.Or(rate, max(d.firstRate, d.ackedBefore))
			c.sustained = rate / 2
			c.set(min(c.target, beta*rate))
		}
		c.leaveDrain(o.now)
	} else if o.inFlight == 0 || o.now.Sub(d.startedAt) > maxDrainTime {
		c.leaveDrain(o.now)
	}
}

// recordCapacityDrop keeps a sudden drop in capacity from looking like bandwidth lost to a competing flow.
func (c *rateController) recordCapacityDrop(rate Bitrate, now mono.Time) {
	if s := &c.decreases; now.Sub(s.firstAt) < maxDrainTime {
		s.ackedBefore = min(s.ackedBefore, rate)
	}
}

func (c *rateController) leaveDrain(now mono.Time) {
	c.state, c.decreases.lastAt, c.increasedAt = stateHold, now, now
	c.events |= eventDrainEnded
}

// checkDrainTimers leaves stateDrain without feedback, and returns when to call it next.
func (c *rateController) checkDrainTimers(o *observation) (next mono.Time) {
	d := &c.drain
	// Without audio, nothing is sent during the pause, so feedback stops after the backlog.
	next = min(d.startedAt.Add(maxDrainTime), max(d.startedAt, o.lastAt).Add(o.responseTime()+o.interval+o.latest))
	// Feedback shows an empty queue only after the link has been idle for an RTT, so predict that moment.
	// Not in repeated congestion: two flows that both predict starve each other.
	predicted := mono.Never
	if rate := d.measureRate(); rate > 0 && !c.decreases.isRepeated {
		empty := o.latestSentAt.Add(o.latest + o.rtt + rate.TimeFor(int64(o.inFlight)))
		if o.lostAt > d.startedAt { // the queue was full, so some packets in flight are not in it
			empty = min(empty, d.startedAt.Add(d.peak+o.rtt))
		}
		predicted = empty.Add(-drainedQueue)
	}
	if o.now >= predicted {
		c.leaveDrain(o.now)
		return mono.Never
	}
	if o.now >= next {
		c.leaveDrain(o.now)
		next = mono.Never
	}
	if resume := d.startedAt.Add(maxDrainPause); o.now < resume {
		next = min(next, resume)
	}
	return min(next, predicted)
}
