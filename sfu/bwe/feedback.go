package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// TransportFeedback processes feedback on transport-wide sequence numbers.
func (e *Estimator) TransportFeedback(f rtcp.TWCC, now mono.Time) {
	if e.advance(now); !e.started {
		return
	}
	var newest int64
	for p := range f.Packets {
		id := e.history.next - 1
		id += int64(int16(p.Sequence - uint16(id)))
		if !p.Received {
			e.markLost(id, now)
		} else if arrival := e.clock.unwrap(p.Arrival, twccClockRate); e.markReceived(id, now) {
			newest = max(newest, id)
			e.addArrival(id, arrival, now)
		}
	}
	e.processFeedback(newest, now)
}

// StreamFeedback processes feedback on the RTP sequence numbers of streams (RFC 8888).
func (e *Estimator) StreamFeedback(f rtcp.CCFB, now mono.Time) {
	h := &e.history
	if e.advance(now); len(h.keys) == 0 {
		return
	}
	var newest int64
	// The feedback is grouped by stream, but the detectors need the packets in the order of sending.
	for id := max(0, h.next-int64(min(len(h.ring), len(h.keys)))); id < h.next; id++ {
		if r := h.get(id); r == nil || r.status == statusReceived {
			continue
		}
		key := slot(h.keys, id)
		if p, ok := f.Find(key.ssrc, key.seq); ok && !p.Received {
			e.markLost(id, now)
		} else if ok && e.markReceived(id, now) {
			if newest = id; p.Timed {
				e.addArrival(id, e.clock.unwrap(p.Arrival, ccfbClockRate), now)
			}
		}
	}
	e.processFeedback(newest, now)
}

// markReceived reports whether the packet was sent, and is reported as received for the first time.
func (e *Estimator) markReceived(id int64, now mono.Time) bool {
	r := e.history.get(id)
	if r == nil || r.status == statusReceived {
		return false
	}
	e.lost.addReceived(r.status == statusLost, now)
	r.status = statusReceived
	e.history.acknowledge(id)
	return true
}

func (e *Estimator) markLost(id int64, now mono.Time) {
	if r := e.history.get(id); r != nil && r.status == statusSent {
		r.status = statusLost
		e.lost.addLost(e.history.sentAt(r, now) > e.rate.compete.decreasedAt, now)
		e.probe.cluster.addLost(r.probe, int(r.size))
	}
}

// addArrival gives a packet's arrival time to every part that measures with it.
func (e *Estimator) addArrival(id int64, arrival, now mono.Time) {
	r := e.history.get(id)
	p := packetResult{sent: e.history.sentAt(r, now).Truncate(time.Microsecond), arrival: arrival, size: int(r.size)}
	if e.delay.isClockJump(p) {
		e.delay.reset()
		e.acked, e.clock.latest, e.stall = rateMeter{}, arrival, stallDetector{}
	}
	e.delay.addPacket(p)
	queue := e.delay.latest()
	e.stall.addPacket(p, queue)
	e.pause.addPacket(p, queue)
	e.rate.addPacket(p, queue)
	e.probe.cluster.addReceived(r.probe, p)
	e.acked.add(arrival, p.size)
	e.bursts.AddPacket(id, p.sent, arrival, p.size)
}

// processFeedback updates the target after a feedback packet. newest is the highest packet ID that it was the
// first to acknowledge, or 0. Feedback that acknowledges nothing new does not move the target.
func (e *Estimator) processFeedback(newest int64, now mono.Time) {
	if newest == 0 {
		return
	}
	e.timing.addFeedback(now.Sub(e.history.sentAt(e.history.get(newest), now)), now)
	e.advance(now)
	o := e.observe(now)
	e.monitor.addFeedback(&o)
	e.applyProbeResult(&o)
	if e.local.recordTarget(e.rate.target, now); now < e.local.ignoreUntil {
		e.forgetCongestion(now)
		return
	}
	if paused := e.undoPause(&o); !e.ignoreStall(&o) && !paused {
		e.applyDelay(&o)
	}
	o.feedbackTiming, o.queue, o.latest, o.threshold = e.timing, e.delay.queue(), e.delay.latest(), e.delay.threshold()
	e.applyLoss(&o)
	e.probe.bucket.checkOverload(&o, e.rate.target, e.rate.state, e.rate.decreases.lastAt)
	e.stall.recordTarget(e.rate.target)
	e.monitor.learnLateness(&o)
}

// observation is a snapshot of the measurements, from which the parts decide.
type observation struct {
	feedbackTiming
	now mono.Time

	sent, acked             Bitrate // over about half a second
	recentSent, recentAcked Bitrate // over shortWindow
	wanted                  Bitrate // see Want

	// The delays above the baseline, and the spread of the delay without a queue; see delayDetector.
	queue, latest, threshold time.Duration
	jitter                   smoothedDelay
	latestSentAt             mono.Time // send time of the last packet that has arrived
	groupSentAt              mono.Time // send time of its group
	burstRate                Bitrate   // see delayDetector.measureBottleneck
	burstAcked               Bitrate

	inFlight int           // bytes sent after the last packet that has arrived
	lateness time.Duration // how long the first of those packets has been in flight, less the RTT
	backlog  int           // in stateDrain, the part of inFlight that was sent before it

	loss   float64   // fraction of the packets of the last second
	lostAt mono.Time // see lossMeter.lastAt
}

// hasFreshLoss reports whether one of the last few feedback packets has reported a loss.
func (o *observation) hasFreshLoss() bool {
	return o.lostAt != 0 && o.now.Sub(o.lostAt) < 100*time.Millisecond
}

func (e *Estimator) observe(now mono.Time) observation {
	o := observation{
		feedbackTiming: e.timing, now: now, wanted: e.probe.wanted,
		sent: e.sent.measure(now, sentWindow), recentSent: e.sent.measure(now, shortWindow),
		acked: e.acked.measure(e.clock.latest, ackedWindow), recentAcked: e.acked.measure(e.clock.latest, shortWindow),
		queue: e.delay.queue(), latest: e.delay.latest(), threshold: e.delay.threshold(), jitter: e.delay.jitter,
		latestSentAt: e.delay.lastSent, groupSentAt: e.delay.group(0).sent, burstRate: e.delay.measureBottleneck(),
		inFlight: e.history.inFlight, loss: e.lost.measure(now), lostAt: e.lost.lastAt,
	}
	o.burstAcked = e.acked.measure(e.clock.latest, shortWindow/2)
	if at, ok := e.history.oldestInFlight(now); ok {
		o.lateness = micros(now.Sub(at) - e.timing.rtt)
	}
	if e.rate.state == stateDrain {
		o.backlog = e.history.countInFlight(e.rate.drain.startedAt, now)
	}
	return o
}

// applyDelay runs the delay-based control.
func (e *Estimator) applyDelay(o *observation) {
	r, probing := &e.rate, e.probe.mayHaveQueued(o.now)
	usage := e.delay.detect(o.now.Sub(r.decreases.lastAt) > time.Second && !probing && r.state != stateCompete)
	if e.followRouteChange(o) {
		return
	}
	if r.state != stateDrain {
		// A small flow's packets are late because of the competing flow, and a pause would not help.
		gap := e.monitor.checkGap(o, r.state == stateCompete && o.sent < max(2*r.floor/upMargin, smallFlow))
		if e.delay.detectSlowdown(o, gap) {
			usage = usageSevere
		}
		if probing && o.queue < deepQueue+o.threshold {
			return // the probe's own result accounts for the queue that it has built
		}
	}
	events := r.update(usage, o)
	if events&eventDrainStarted != 0 {
		e.monitor.hadGap = false
		e.pause = pauseDetector{target: r.drain.targetBefore, queue: o.latest, at: o.now}
	}
	if events&eventDecreased != 0 {
		e.probe.backOff(r.target, o.now)
	}
	if events&eventCompeteStarted != 0 {
		e.monitor.clearGap()
	}
	if events&eventDrainEnded != 0 {
		e.delay.dropSamples()
	}
}

// followRouteChange reports whether a longer route may explain the delay. Once that is certain, it moves
// the baseline and undoes the decrease that the delay has caused (TestLongerRoute).
func (e *Estimator) followRouteChange(o *observation) bool {
	since, ok := e.delay.findStep(o)
	if !ok {
		return false
	}
	target := e.rate.target
	if e.rate.decreases.lastAt > since {
		target = max(target, e.rate.decreases.targetBefore)
	}
	if o.recentSent > target {
		return false // a key frame or a slide may have built a queue
	}
	if o.latestSentAt.Sub(since) < routeSettleTime {
		return e.rate.state != stateDrain
	}
	e.delay.moveBaseline(o.now)
	e.dismissDelay(o.now)
	e.rate.restore(target)
	e.rate.increasedAt, e.timing.rtt = o.now, 0 // the next feedback measures the new RTT
	return true
}

// undoPause reports whether a short pause of a host has caused stateDrain, and then restores the target.
func (e *Estimator) undoPause(o *observation) bool {
	target := e.pause.check(o, e.rate.drain.startedAt)
	if target > 0 {
		e.rate.restore(target)
		e.forgetQueue(o.now)
		e.probe.nextAt = min(e.probe.nextAt, o.now.Add(probeQuickRetry))
	}
	return target > 0
}

// ignoreStall reports whether a stalled receiver explains the delay. When a stall has ended, it undoes the
// decreases that the stall has caused.
func (e *Estimator) ignoreStall(o *observation) bool {
	r := &e.rate
	if e.stall.ended {
		if r.state == stateDrain {
			r.state = stateHold
		}
		starved := e.stall.isStarved(o.now)
		if target := e.stall.finish(r.target, o.now); target > 0 {
			r.restore(target)
		}
		if starved {
			if target := e.stall.tryIncrease(r.target, o); target > 0 {
				r.set(target)
			}
		}
		e.stall.targetBefore = r.target
	} else if r.state == stateDrain || !e.stall.isStalled(o) {
		return false
	}
	e.dismissDelay(o.now)
	return true
}

// dismissDelay makes the parts forget a delay that was not congestion.
func (e *Estimator) dismissDelay(now mono.Time) {
	e.monitor.clearGap()
	e.delay.clearOveruse()
	e.rate.emptyAt = now
}

// forgetQueue is dismissDelay that also forgets the decreases for that delay.
func (e *Estimator) forgetQueue(now mono.Time) {
	e.dismissDelay(now)
	e.rate.state, e.rate.drain.startedAt, e.rate.decreases.lastAt = stateHold, 0, 0
}

// applyLoss runs the loss-based control.
func (e *Estimator) applyLoss(o *observation) {
	if o.queue > 2*o.threshold || e.rate.state == stateCompete {
		e.loss.suspend(o.now) // a queue overflows, which the delay-based control handles
	}
	e.loss.countPackets(&e.history, o)
	switch verdict, rate := e.loss.update(e.rate.target, o); verdict {
	case lossSuspected:
		e.rate.set(min(e.rate.target, beta*rate))
		e.probe.backOff(e.rate.target, o.now)
		e.probe.bucket.recordPolicer(e.rate.target, rate, o.now)
	case lossInherent:
		e.rate.set(max(e.rate.target, rate))
		e.probe.bucket = bucketDetector{}
	case lossConfirmed:
		e.rate.capacity = linkCapacity{rate, o.now}
	}
}

// applyProbeResult raises the target to what a finished probe has shown.
func (e *Estimator) applyProbeResult(o *observation) {
	r := &e.rate
	switch result, rate := e.probe.evaluate(o, e.delay.spread(), e.loss.tolerance()); result {
	case probePassed:
		r.set(max(r.target, rate))
		if r.increasedAt = o.now; rate > r.capacity.rate {
			r.capacity = linkCapacity{}
		}
	case probeSaturated:
		r.set(max(r.target, beta*rate))
		r.capacity = linkCapacity{rate, o.now}
	}
}
