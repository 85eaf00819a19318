package bwe

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// maxDrainPause is how long video waits in stateDrain. It then resumes at the lower target (TestVideoMovesBesideAStandingQueue).
	maxDrainPause = 350 * time.Millisecond
	// maxDrainTime is how long stateDrain lasts at most.
	maxDrainTime = 1500 * time.Millisecond
	// drainedQueue is the queuing delay at which stateDrain ends. The lower target drains the rest.
	drainedQueue = 100 * time.Millisecond
	// Packets sent drainCheckTime after the pause began must find a queue that is minDrained shorter than its peak (TestVideoMovesBesideAStandingQueue).
	drainCheckTime = 300 * time.Millisecond
	minDrained     = 50 * time.Millisecond
	// drainPacingTime is how long congestedPacingFactor applies, from the start of stateDrain.
	drainPacingTime = 2 * time.Second
	// minFirstRate is the lower bound of drainState.firstRate, which may rest on one packet, as a fraction of the send rate (TestRateControllerSpecialCases).
	minFirstRate = 0.18
	// pauseMargin is how far the delay of later packets may exceed drainState.firstQueue if a host has only paused.
	pauseMargin = 5 * time.Millisecond
	// The drain rate is measured over at least this time and this many bytes.
	minDrainSample      = 60 * time.Millisecond
	minDrainSampleBytes = 2000
)

// drainState belongs to stateDrain. The packets that were queued when it began (the backlog) leave the
// bottleneck back to back, so their arrival times measure its capacity (TestBottleneckAppearsAndClears).
type drainState struct {
	startedAt    mono.Time
	targetBefore Bitrate
	ackedBefore  Bitrate
	firstRate    Bitrate       // the capacity according to the last few packets before startedAt
	firstQueue   time.Duration // the queuing delay at startedAt
	peak         time.Duration // of the queuing delay
	hasGrown     bool          // a later packet had a higher delay than firstQueue
	arrivedBytes int           // of the backlog since startedAt, delayed or not
	// The delayed part of the backlog that has arrived.
	first, last packetResult
	bytes       int // after the first packet
}

func (c *rateController) addPacket(p packetResult, queue time.Duration) {
	d := &c.drain
	if d.hasGrown = d.hasGrown || queue > d.firstQueue+pauseMargin; p.sent <= d.startedAt {
		d.arrivedBytes += p.size
	}
	switch {
	case c.state != stateDrain || p.sent >= d.startedAt || queue <= minThreshold:
	case d.first.sent == 0:
		d.first, d.last = p, p
	default:
		d.last.sent, d.last.arrival, d.bytes = max(d.last.sent, p.sent), max(d.last.arrival, p.arrival), d.bytes+p.size
	}
}

// wasHostPause reports whether stateDrain was just entered for one short pause of either host. Behind a bottleneck each
// packet waits longer than the last, but behind a pause they arrive together (TestPausesLoseNoVideo).
func (d *drainState) wasHostPause(o *observation) bool {
	return o.now.Sub(d.startedAt) <= drainCheckTime+o.rtt && d.firstQueue <= maxHostPause && !d.hasGrown && d.arrivedBytes >= packetSize && o.loss == 0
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

// enterDrain enters stateDrain with a decrease, which may enter stateCompete instead.
func (c *rateController) enterDrain(o *observation) {
	rate := max(cmp.Or(o.burstRate, o.burstAcked), minFirstRate*o.recentSent)
	c.state, c.drain = stateDrain, drainState{startedAt: o.now, targetBefore: c.target, ackedBefore: o.acked, firstRate: rate, firstQueue: o.latest}
	c.decrease(rate, o)
}

// updateDrain sets the target from the drain rate, and enters stateHold if the queue is short, or stateCompete if it does not shrink.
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
	} else if o.latest > d.peak-minDrained {
		c.enterCompete(o)
		return
	}
	if max(o.latest, o.lateness, (c.target/beta).TimeFor(o.backlog)) < max(o.threshold, drainedQueue) {
		if d.firstRate < displacedShare*c.decreases.ackedBefore {
			c.recordCapacityDrop(d.firstRate, o.now) // no competing flow takes so much at once, and its queue would stay
		}
		if o.latest < d.peak-minDrained && c.target <= c.floor { // the pause has helped, so the floor may be too high (TestRateControllerSpecialCases)
			rate = cmp.Or(rate, max(d.firstRate, d.ackedBefore))
			c.sustained = rate / 2 // times maxIncreaseRatio this is below beta*rate, so the floor cannot undo this decrease
			c.set(min(c.target, beta*rate))
		}
		c.leaveDrain(o.now)
	}
}

// recordCapacityDrop keeps a sudden drop in capacity from looking like bandwidth lost to a competing flow (TestBottleneck).
func (c *rateController) recordCapacityDrop(rate Bitrate, now mono.Time) {
	if s := &c.decreases; now.Sub(s.firstAt) < maxDrainTime {
		s.ackedBefore = min(s.ackedBefore, rate)
	}
}

func (c *rateController) leaveDrain(now mono.Time) {
	c.state, c.decreases.lastAt, c.increasedAt = stateHold, now, now
}

// checkDrainTimers enters stateHold after maxDrainTime, or once the queue is predicted to be short. It returns when to call it next.
func (c *rateController) checkDrainTimers(o *observation) (next mono.Time) {
	d := &c.drain
	end := d.startedAt.Add(maxDrainTime)
	// Feedback shows an empty queue only after the link has been idle for an RTT, so predict that moment (TestFreezeAtBottleneck).
	// Not in repeated congestion: two flows that both predict starve each other (TestRateControllerSpecialCases).
	if rate := d.measureRate(); rate > 0 && !c.decreases.isRepeated {
		empty := o.latestSentAt.Add(o.latest + o.rtt + rate.TimeFor(int64(o.inFlight)))
		if o.lostAt > d.startedAt { // the queue was full, so some packets in flight are not in it (TestRateControllerSpecialCases)
			empty = min(empty, d.startedAt.Add(d.peak+o.rtt))
		}
		end = min(end, empty.Add(-drainedQueue))
	}
	if o.now >= end {
		c.leaveDrain(o.now)
		return mono.Never
	}
	if resume := d.startedAt.Add(maxDrainPause); o.now < resume {
		return min(end, resume)
	}
	return end
}
