package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

type probeID uint8

const (
	noProbe probeID = 0
	// probeInterval is how often the sender is asked to run during a probe.
	probeInterval = 5 * time.Millisecond
	// A probe lasts at least this long, and has at least this many bytes.
	minProbeTime  = 30 * time.Millisecond
	minProbeBytes = 3000
	// probeSendTimeout is how much longer than planned the sender may take for a probe.
	probeSendTimeout = 200 * time.Millisecond
	// The first probe tests firstProbeFactor times the target (libwebrtc, probe_controller.cc), and each further
	// initial one initialProbeFactor times. They go up to initialProbeLimit, or twice the wanted bitrate.
	firstProbeFactor   = 3
	initialProbeFactor = 2.5
	initialProbeLimit  = 6 * Mbps
	// maxProbeFactor bounds later probes, as a multiple of the target. Simulcast layers are about that far apart.
	maxProbeFactor = 3.2
	// maxUnansweredProbes is the number of probes for a receiver that has sent no feedback (TestNobodyAnswers).
	maxUnansweredProbes = 2
	// The wait after a failed probe grows from minProbeRetry to maxProbeRetry.
	minProbeRetry = time.Second
	maxProbeRetry = 4 * time.Second
	// probeQuickRetry is the wait after a failure that was probably chance.
	probeQuickRetry = 200 * time.Millisecond
	// probeUseTime is how long the next probe waits for the bitrate of the last one to be used (TestTwoCalls).
	probeUseTime = 1500 * time.Millisecond
	// idleTime is the time without packets after which earlier measurements say nothing about the path.
	idleTime = 3 * time.Second
)

type probeState uint8

const (
	probeIdle    probeState = iota
	probeSending            // the sender has not sent all of the cluster
	probeWaiting            // for feedback on the cluster
)

type probeResult uint8

const (
	probeInconclusive probeResult = iota
	probePassed                   // the packets arrived as fast as they were sent
	probeSaturated                // they arrived more slowly, at the link's capacity
)

// probeController decides when to probe, and at which bitrate. Layers are discrete steps, so the media alone
// seldom shows that the path has room for the next one. One probe runs at a time.
type probeController struct {
	state       probeState
	cluster     probeCluster
	bucket      bucketDetector
	wanted      Bitrate       // see Estimator.Want
	initial     bool          // the exponential probing at the start has not ended
	hasRetried  bool          // one initial probe has failed
	unanswered  uint8         // probes before the first feedback
	nextAt      mono.Time     // no probe starts earlier
	retry       time.Duration // the wait after the next failure
	passedAt    mono.Time
	queuedUntil mono.Time // until then, feedback may show the queue of the last probe
	polledAt    mono.Time
	sendAhead   time.Duration // how far ahead of its schedule the cluster is sent
}

func (c *probeController) isDue(now mono.Time) bool { return c.state == probeIdle && now >= c.nextAt }

// isLong reports whether a probe that is meant to empty a token bucket is under way.
func (c *probeController) isLong() bool { return c.state != probeIdle && c.bucket.isSuspected() }

// mayHaveQueued reports whether a probe may be the cause of a queue that feedback shows now.
func (c *probeController) mayHaveQueued(now mono.Time) bool {
	return c.state != probeIdle || now < c.queuedUntil
}

// chooseRate returns the bitrate of the next probe, or 0 if none is needed. upper bounds it.
func (c *probeController) chooseRate(target, upper Bitrate, t feedbackTiming) Bitrate {
	switch {
	case c.wanted <= target || upper <= target:
		return 0
	case !c.initial:
		return min(maxProbeFactor*target, upper, 1.1*c.wanted)
	case t.count == 0:
		return min(firstProbeFactor*target, upper, max(initialProbeLimit, 2*c.wanted))
	}
	return min(initialProbeFactor*target, upper, max(initialProbeLimit, 2*c.wanted))
}

// start begins a probe if one is needed. sent is the current send rate, and spread is delayDetector.spread.
func (c *probeController) start(target, upper, sent Bitrate, spread smoothedDelay, t feedbackTiming, now mono.Time) {
	if t.count == 0 {
		if c.unanswered >= maxUnansweredProbes {
			return
		}
		c.unanswered++
	}
	rate := c.chooseRate(target, upper, t)
	if rate == 0 || !c.initial && now.Sub(c.passedAt) < probeUseTime && sent < minUtilization*target {
		return
	}
	duration := c.bucket.startProbe(now) + spread.times(1.5) // jitter blurs a short probe (TestScreenDoesNotCompeteWithItself)
	c.state, c.sendAhead = probeSending, probeInterval
	c.cluster = probeCluster{id: max(c.cluster.id+1, 1), rate: rate, startedAt: now, size: max(minProbeBytes, int(rate.BytesIn(duration)))}
	c.cluster.headDelay, c.cluster.tailDelay = unknownDelay, unknownDelay
}

// poll returns the bytes of the cluster that are due.
func (c *probeController) poll(now mono.Time) int {
	if c.state != probeSending {
		return 0
	}
	p := &c.cluster
	elapsed := now.Sub(p.startedAt)
	if elapsed > probeSendTimeout+p.duration() {
		c.state, c.nextAt = probeIdle, max(c.nextAt, now.Add(c.retry))
		return 0
	}
	if now > c.polledAt { // a sender that runs less often must send further ahead to reach the bitrate (TestProbesProveTheirRateUnderPolling)
		c.sendAhead, c.polledAt = min(max(now.Sub(max(c.polledAt, p.startedAt)), probeInterval), 3*probeInterval), now
	}
	return max(min(int(p.rate.BytesIn(elapsed+c.sendAhead)), p.size)-p.sent, 0)
}

func (c *probeController) addSent(size int, now mono.Time) probeID {
	if c.state != probeSending {
		return noProbe
	}
	if c.cluster.addSent(size, now); c.cluster.sent >= c.cluster.size {
		c.state, c.cluster.endedAt = probeWaiting, now
	}
	return c.cluster.id
}

// evaluate returns the result of the probe and the bitrate that it has shown, once feedback has covered it.
// lossTolerance is the loss fraction that is no sign of a limit, and inherentLoss the one that the path has at any bitrate.
func (c *probeController) evaluate(o *observation, spread smoothedDelay, lossTolerance, inherentLoss float64) (probeResult, Bitrate) {
	p := &c.cluster
	if c.isLong() && c.bucket.isEmptied(p, o, lossTolerance, inherentLoss) {
		c.state, c.nextAt, c.queuedUntil = probeIdle, o.now.Add(longProbeRetry), o.now.Add(o.responseTime()+longProbeDrainTime)
	}
	if c.state != probeWaiting || p.received+p.lost < p.sent && o.now.Sub(p.endedAt) < 2*(o.rtt+o.interval) {
		return probeInconclusive, 0
	}
	c.state, c.queuedUntil = probeIdle, o.now.Add(o.responseTime())
	if float64(p.received+p.lost) < minProbeReceived*float64(p.sent) {
		c.nextAt = o.now // feedback was lost, which says nothing about this direction (TestLostFeedback)
		return probeInconclusive, 0
	}
	result, rate := p.measure(spread)
	if result != probePassed {
		c.recordFailure(o.now)
		return result, rate
	}
	if c.retry, c.nextAt, c.passedAt = minProbeRetry, o.now, o.now; !c.initial {
		c.bucket.passedRate, c.bucket.passedAt = rate, o.now
	}
	return result, rate
}

func (c *probeController) recordFailure(now mono.Time) {
	if c.initial && !c.hasRetried { // jitter can spoil one probe on a good path (TestParityTakesWhatIsLeft)
		c.hasRetried, c.nextAt = true, now.Add(probeQuickRetry)
		return
	}
	c.initial, c.nextAt, c.retry = false, now.Add(c.retry), min(c.retry*3/2, maxProbeRetry)
}

// backOff cancels the probe after a decrease. The next one waits a second, and another for each Mbit/s of
// the target, so that the smaller of two flows on a link probes first (TestTwoCalls).
func (c *probeController) backOff(target Bitrate, now mono.Time) {
	c.state, c.initial = probeIdle, false
	c.nextAt = max(c.nextAt, now.Add(minProbeRetry+min(Mbps.TimeFor(target.BytesIn(time.Second)), maxProbeRetry)))
}

// checkTimers gives up a probe that no feedback has covered, and returns when the sender must run next.
func (c *probeController) checkTimers(target, upper Bitrate, t feedbackTiming, now mono.Time) mono.Time {
	switch c.state {
	case probeWaiting:
		if deadline := c.cluster.endedAt.Add(2*(t.rtt+t.interval) + time.Second); now <= deadline {
			return deadline.Add(time.Millisecond)
		}
		if c.state = probeIdle; t.count > 0 {
			c.recordFailure(now)
		}
	case probeIdle:
		if c.chooseRate(target, upper, t) == 0 || t.count == 0 && c.unanswered >= maxUnansweredProbes {
			return mono.Never
		}
		return max(c.nextAt, now.Add(probeInterval))
	}
	return now.Add(probeInterval)
}

const (
	// minProbeReceived is the fraction of a probe's bytes that must arrive, and minProbeRatio the ratio of the
	// receive rate to the send rate above which the link was not saturated (libwebrtc, probe_bitrate_estimator.cc).
	minProbeReceived = 0.8
	minProbeRatio    = 0.9
	// probeBurstTime is the span of send times that count as one run of the sender.
	probeBurstTime = probeInterval / 2
	// maxProbeSpread is the spread of the delay up to which single arrival times can measure a probe.
	maxProbeSpread = 8 * time.Millisecond
)

// probeCluster measures how fast the packets of one probe were sent, and how fast they arrived.
// They are sent in bursts, one for each run of the sender.
type probeCluster struct {
	id                    probeID
	rate                  Bitrate
	size                  int // bytes to send
	startedAt, endedAt    mono.Time
	sent, received, lost  int // bytes
	firstBurst, lastBurst probeBurst
	firstBurstReceived    int          // bytes
	firstBurstArrival     mono.Time    // of its last packet
	first                 packetResult // the first packet that has arrived
	lastArrival           mono.Time
	headDelay, tailDelay  time.Duration // the minimum in the first and in the last third of the probe
}

type probeBurst struct {
	from, to mono.Time // send times
	bytes    int
}

func (p *probeCluster) duration() time.Duration { return p.rate.TimeFor(int64(p.size)) }

func (p *probeCluster) addSent(size int, now mono.Time) {
	if p.sent == 0 || now.Sub(p.lastBurst.from) >= probeBurstTime {
		p.lastBurst = probeBurst{from: now}
	}
	p.lastBurst.to, p.lastBurst.bytes = now, p.lastBurst.bytes+size
	if p.sent += size; p.sent == p.lastBurst.bytes {
		p.firstBurst = p.lastBurst
	}
}

func (p *probeCluster) addLost(id probeID, size int) {
	if id != noProbe && id == p.id {
		p.lost += size
	}
}

func (p *probeCluster) addReceived(id probeID, r packetResult) {
	if id != p.id || p.sent == 0 {
		return
	}
	if p.received == 0 {
		p.first, p.firstBurstArrival, p.lastArrival = r, r.arrival, r.arrival
	}
	p.received, p.lastArrival = p.received+r.size, max(p.lastArrival, r.arrival)
	offset, third := r.sent.Sub(p.firstBurst.from), p.duration()/3
	if offset < probeBurstTime {
		p.firstBurstReceived, p.firstBurstArrival = p.firstBurstReceived+r.size, max(p.firstBurstArrival, r.arrival)
	}
	if offset < third {
		p.headDelay = min(p.headDelay, r.delay())
	} else if offset > 2*third-probeBurstTime {
		p.tailDelay = min(p.tailDelay, r.delay())
	}
}

// measure returns the result, with the bitrate that was tested if the probe has passed, or else the receive rate.
func (p *probeCluster) measure(spread smoothedDelay) (probeResult, Bitrate) {
	// Both rates run from the end of the first burst to the end of the last, so that bursts inflate neither.
	sendTime := p.lastBurst.to.Sub(p.firstBurst.to)
	if float64(p.received) < minProbeReceived*float64(p.sent) || sendTime <= probeBurstTime || p.received <= p.firstBurstReceived {
		return probeInconclusive, 0
	}
	sendRate := RateOf(p.sent-p.firstBurst.bytes, sendTime)
	receiveRate := RateOf(p.received-p.firstBurstReceived, max(p.lastArrival.Sub(p.firstBurstArrival), time.Microsecond))
	if spread > smoothedDelay(maxProbeSpread) && p.headDelay != unknownDelay && p.tailDelay != unknownDelay {
		// Derive the receive rate from the queue that the probe has built, because minima are free of jitter (TestJitter).
		growth, span := max(p.tailDelay-p.headDelay, 0), 2*p.duration()/3
		receiveRate = max(receiveRate, sendRate.Scale(float64(span)/float64(span+growth)))
	}
	if receiveRate <= minProbeRatio*sendRate {
		return probeSaturated, receiveRate
	}
	tested := min(p.rate, RateOf(p.sent-p.lastBurst.bytes, max(p.lastBurst.from.Sub(p.firstBurst.from), time.Microsecond)))
	// If the first burst was a whole frame, the rest was sent slowly and may have kept pace behind that frame's queue.
	// The probe as a whole then took longer to arrive than to send (TestProbesProveNoMoreThanThereIs).
	if took := p.lastArrival.Sub(p.first.arrival); took > p.lastBurst.to.Sub(p.firstBurst.from)+probeInterval {
		if overall := max(receiveRate, RateOf(p.received-p.first.size, took)); overall <= minProbeRatio*tested {
			return probeSaturated, overall
		}
	}
	return probePassed, tested
}
