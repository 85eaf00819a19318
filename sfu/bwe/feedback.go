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

func (e *Estimator) addArrival(id int64, arrival, now mono.Time) {
	r := e.history.get(id)
	p := packetResult{sent: e.history.sentAt(r, now), arrival: arrival, size: int(r.size)}
	if last := e.delay.last; last != unknownDelay && (p.delay()-last).Abs() > maxDelayJump {
		e.delay.reset()
		e.acked, e.clock.latest, e.stall = rateMeter{}, arrival, stallDetector{}
	}
	e.delay.addPacket(p)
	queue := e.delay.latest()
	e.stall.addPacket(p, queue)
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
	if stalled := e.ignoreStall(&o); e.rate.drain.wasHostPause(&o) {
		e.rate.restore(e.rate.drain.targetBefore)
		e.forgetQueue(now)
		e.probe.nextAt = min(e.probe.nextAt, now.Add(probeQuickRetry))
	} else if !stalled {
		e.applyDelay(&o)
	}
	o.feedbackTiming, o.queue, o.latest, o.threshold = e.timing, e.delay.queue(), e.delay.latest(), e.delay.threshold()
	e.applyLoss(&o)
	e.probe.bucket.checkOverload(&o, e.rate.target, e.rate.state, e.rate.decreases.lastAt)
	if e.stall.episode.peak == 0 {
		e.stall.targetBefore = e.rate.target
	}
	e.monitor.learnLateness(&o)
}

// observation is a snapshot of the measurements, from which the parts decide.
type observation struct {
	feedbackTiming
	now                     mono.Time
	sent, acked             Bitrate // over about half a second
	recentSent, recentAcked Bitrate // over shortWindow
	burstAcked              Bitrate // over half of shortWindow
	wanted                  Bitrate // see Want
	// See the methods and fields of delayDetector with these names.
	queue, latest, threshold time.Duration
	jitter                   smoothedDelay
	latestSentAt             mono.Time     // send time of the last packet that has arrived
	groupSentAt              mono.Time     // send time of its group
	burstRate                Bitrate       // see delayDetector.measureBottleneck
	inFlight                 int           // bytes sent after the last packet that has arrived
	lateness                 time.Duration // how long the first of those packets has been in flight, less the RTT
	backlog                  int64         // the bytes in flight that were sent before stateDrain began
	loss                     float64       // fraction of the packets of the last second
	lostAt                   mono.Time     // see lossMeter.lastAt
}

// hasFreshLoss reports whether a loss was reported in the last 100 ms, which is one or two feedback packets.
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
		burstAcked: e.acked.measure(e.clock.latest, shortWindow/2), inFlight: e.history.inFlight, loss: e.lost.measure(now), lostAt: e.lost.lastAt,
	}
	if at, backlog := e.history.scanInFlight(e.rate.drain.startedAt, now); at != 0 {
		o.lateness, o.backlog = now.Sub(at)-e.timing.rtt, backlog
	}
	return o
}

func (e *Estimator) applyDelay(o *observation) {
	r, probing := &e.rate, e.probe.mayHaveQueued(o.now)
	usage := e.delay.detect(o.now.Sub(r.decreases.lastAt) > time.Second && !probing && r.state != stateCompete)
	if e.followRouteChange(o) {
		return
	}
	if r.state != stateDrain {
		// In a shared queue a small flow's packets are always late, and a pause would not help (TestCommonLinks).
		if isSmall := r.state == stateCompete && o.sent < max(2*r.floor, smallFlow); e.monitor.checkGap(o, isSmall) && isSlowdown(o) {
			usage = usageSevere
		}
		if probing && o.queue < deepQueue+o.threshold {
			return // the probe's own result accounts for the queue that it has built (TestScreenDoesNotCompeteWithItself)
		}
	}
	if wasDraining := e.Draining(); r.update(usage, o) {
		e.probe.backOff(r.target, o.now)
	} else if wasDraining && r.state == stateHold {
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
	} else if o.latestSentAt.Sub(since) < routeSettleTime {
		return e.rate.state != stateDrain
	}
	e.delay.moveBaseline(o.now)
	e.dismissDelay(o.now)
	e.rate.restore(target)
	e.rate.increasedAt, e.timing.rtt = o.now, 0 // the next feedback measures the new RTT
	return true
}

// ignoreStall reports whether a stalled receiver explains the delay. When a stall has ended in stateDrain or
// after a decrease, it restores the target and enters stateHold. Otherwise the state stays.
func (e *Estimator) ignoreStall(o *observation) bool {
	if r, s := &e.rate, &e.stall; s.ended {
		if r.state == stateDrain || r.target < s.targetBefore {
			r.restore(s.targetBefore)
		}
		r.set(s.finish(r.target, o))
	} else if r.state == stateDrain || !s.isStalled(o) {
		return false
	}
	e.dismissDelay(o.now)
	return true
}

// dismissDelay makes the parts forget a delay that was not congestion.
func (e *Estimator) dismissDelay(now mono.Time) {
	e.monitor.hadGap, e.monitor.paused, e.delay.wasAbove, e.rate.emptyAt = false, false, false, now
}

// forgetQueue is dismissDelay that also enters stateHold, and forgets the decreases for that delay.
func (e *Estimator) forgetQueue(now mono.Time) {
	e.dismissDelay(now)
	e.rate.state, e.rate.drain.startedAt, e.rate.decreases.lastAt = stateHold, 0, 0
}

// forgetCongestion is forgetQueue that also forgets the loss.
func (e *Estimator) forgetCongestion(now mono.Time) {
	e.forgetQueue(now)
	e.lost, e.loss = lossMeter{}, lossController{inherent: e.loss.inherent, ignoreBefore: now}
}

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
	case lossConfirmed:
		e.rate.capacity = linkCapacity{rate, o.now}
	}
}

func (e *Estimator) applyProbeResult(o *observation) {
	r := &e.rate
	switch result, rate := e.probe.evaluate(o, e.delay.spread(), e.loss.tolerance(), e.loss.inherent); result {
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

const (
	// localDrainTime is how long the sender has to empty the queue on its own link.
	localDrainTime = 700 * time.Millisecond
	// IgnoreLocalCongestion restores the highest target of the last one to two periods of localLookback.
	localLookback = time.Second
)

type localCongestion struct {
	peaks       [2]Bitrate // of the target, in this period of localLookback and in the previous one
	period      mono.Time  // the start of this period
	ignoreUntil mono.Time
}

func (l *localCongestion) recordTarget(target Bitrate, now mono.Time) {
	if period := now.Truncate(localLookback); period != l.period {
		l.period, l.peaks = period, [2]Bitrate{0, l.peaks[0]}
	}
	l.peaks[0] = max(l.peaks[0], target)
}

// IgnoreLocalCongestion discards the current delay and loss, because they arise on the sender's own link, which the sender
// is relieving at the cost of other receivers. The target returns to its recent value, and briefly stays there (TestLocalCongestionKeepsTheEstimate).
func (e *Estimator) IgnoreLocalCongestion(now mono.Time) {
	e.advance(now)
	if e.local.ignoreUntil = now.Add(localDrainTime); e.timing.isLive(now) {
		e.rate.restore(max(e.local.peaks[0], e.local.peaks[1]))
		e.forgetCongestion(now)
	}
}
