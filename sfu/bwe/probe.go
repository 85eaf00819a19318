package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// ProbeID distinguishes the packets of one probe from all others.
type ProbeID uint8

// NoProbe is the ProbeID of ordinary packets.
const NoProbe ProbeID = 0

// Probe says how much to send now in addition to the media, as retransmissions or padding.
type Probe struct {
	ID    ProbeID
	Rate  Bitrate // that is being tested, including the media
	Bytes int
}

const (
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
	// probeUseTime is how long the next probe waits for the bitrate of the last one to be used.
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
	state   probeState
	cluster probeCluster
	bucket  bucketDetector

	wanted     Bitrate // see Estimator.Want
	initial    bool    // the exponential probing at the start has not ended
	hasRetried bool    // one initial probe has failed
	unanswered uint8   // probes before the first feedback

	nextAt      mono.Time // no probe starts earlier
	retry       time.Duration
	passedAt    mono.Time
	queuedUntil mono.Time // until then, feedback may show the queue of the last probe

	polledAt mono.Time
	lead     time.Duration // how far ahead of its schedule the cluster is sent
}

func newProbeController() probeController {
	return probeController{initial: true, retry: minProbeRetry}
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
	if c.wanted <= target || upper <= target {
		return 0
	}
	rate := maxProbeFactor * target
	switch {
	case c.initial && t.count == 0:
		return min(firstProbeFactor*target, upper, max(initialProbeLimit, 2*c.wanted))
	case c.initial:
		return min(initialProbeFactor*target, upper, max(initialProbeLimit, 2*c.wanted))
	case c.bucket.isSuspected(): // each step takes seconds, so go straight to the bitrate in question
		rate = max(rate, c.bucket.failedRate)
	}
	return min(rate, upper, 1.1*c.wanted)
}

// start begins a probe if one is needed. sent is the current send rate, and spread that of the delay.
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
	duration := c.bucket.startProbe(sent < idleShare*target, now) + spread.times(1.5) // jitter blurs a short probe
	c.state, c.lead = probeSending, probeInterval
	c.cluster = probeCluster{id: max(c.cluster.id+1, 1), rate: rate, startedAt: now, size: max(minProbeBytes, countBytes(rate, duration))}
	c.cluster.headDelay, c.cluster.tailDelay = unknownDelay, unknownDelay
}

func countBytes(rate Bitrate, d time.Duration) int {
	return int(float64(rate) / 8 * float64(d) / float64(time.Second))
}

// poll returns the part of the cluster that is due.
func (c *probeController) poll(timedOut bool, now mono.Time) (Probe, bool) {
	if c.state != probeSending {
		return Probe{}, false
	}
	p := &c.cluster
	elapsed := now.Sub(p.startedAt)
	if elapsed > probeSendTimeout+p.duration() || elapsed > probeSendTimeout && timedOut {
		c.state, c.nextAt = probeIdle, max(c.nextAt, now.Add(c.retry))
		return Probe{}, false
	}
	if now > c.polledAt { // a sender that runs less often must send further ahead to reach the bitrate
		c.lead, c.polledAt = min(max(now.Sub(max(c.polledAt, p.startedAt)), probeInterval), 3*probeInterval), now
	}
	due := min(countBytes(p.rate, elapsed+c.lead), p.size) - p.sent
	return Probe{ID: p.id, Rate: p.rate, Bytes: due}, due > 0
}

// addSent counts a packet, and returns the probe that it belongs to.
func (c *probeController) addSent(size int, now mono.Time) ProbeID {
	if c.state != probeSending {
		return NoProbe
	}
	if c.cluster.addSent(size, now.Truncate(time.Microsecond)); c.cluster.sent >= c.cluster.size {
		c.state, c.cluster.endedAt = probeWaiting, now
	}
	return c.cluster.id
}

// evaluate returns the result of the probe and the bitrate that it has shown, once feedback has covered it.
// lossTolerance is the loss fraction that is no sign of a limit.
func (c *probeController) evaluate(o *observation, spread smoothedDelay, lossTolerance float64) (probeResult, Bitrate) {
	p := &c.cluster
	if c.isLong() && c.bucket.isEmptied(p, o, lossTolerance) {
		c.state, c.nextAt, c.queuedUntil = probeIdle, o.now.Add(longProbeRetry), o.now.Add(o.responseTime()+longProbeDrainTime)
	}
	if c.state != probeWaiting || p.received+p.lost < p.sent && o.now.Sub(p.endedAt) < 2*(o.rtt+o.interval) {
		return probeInconclusive, 0
	}
	c.state, c.queuedUntil = probeIdle, o.now.Add(o.responseTime())
	if float64(p.received+p.lost) < minProbeReceived*float64(p.sent) {
		c.nextAt = o.now // feedback was lost, which says nothing about this direction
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
	if c.initial && !c.hasRetried { // jitter can spoil one probe on a good path
		c.hasRetried, c.nextAt = true, now.Add(probeQuickRetry)
		return
	}
	c.initial, c.nextAt, c.retry = false, now.Add(c.retry), min(c.retry*3/2, maxProbeRetry)
}

// backOff cancels the probe after a decrease. The next one waits a second, and another for each Mbit/s of
// the target, so that the smaller of two flows on a link probes first.
func (c *probeController) backOff(target Bitrate, now mono.Time) {
	c.state, c.initial = probeIdle, false
	c.nextAt = max(c.nextAt, now.Add(minProbeRetry+min(time.Duration(float64(target/Mbps)*float64(time.Second)), maxProbeRetry)))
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
