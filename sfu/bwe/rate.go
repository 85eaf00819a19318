package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// beta is the target after a decrease, as a fraction of the received bitrate (GCC §5.5).
	beta = 0.85
	// increasePerSecond is the multiplicative increase far from the link's capacity (GCC §5.5).
	increasePerSecond = 0.08
	// The target grows to at most maxIncreaseRatio times the received bitrate (GCC §5.5), plus increaseSlack
	// (libwebrtc, aimd_rate_control.cc).
	maxIncreaseRatio = 1.5
	increaseSlack    = 10 * Kbps
	// rateTolerance is the factor by which the measured send and receive rates may differ although they are equal.
	rateTolerance = 1.1
	// maxIncreaseStep is the most time for which one feedback packet increases the target.
	maxIncreaseStep = 250 * time.Millisecond
	// minUtilization is the fraction of the target that must be in use. Below it the sender is
	// application-limited, and the absence of a queue says nothing about the target (TestDeepQueue).
	minUtilization = 0.85
	// capacityLifetime is how long a measured capacity counts.
	capacityLifetime = 30 * time.Second
	// seriesTimeout is the time without a decrease that ends a series of decreases.
	seriesTimeout = 4 * time.Second
	// sustainedMemory is the time constant of the moving average of the received bitrate.
	sustainedMemory = 2 * time.Second
)

// rateState is the state of the rate controller. The first three are those of GCC §5.5.
type rateState uint8

const (
	stateHold     rateState = iota // the target stays
	stateIncrease                  // there is no queue, and the target is in use
	stateDecrease                  // a queue is growing
	stateDrain                     // video pauses so that a deep queue can empty; see drain.go
	stateCompete                   // another flow fills the queue, and only loss counts; see compete.go
)

type rateController struct {
	state        rateState
	target       Bitrate
	lower, upper Bitrate // bounds of the target
	floor        Bitrate // the target at which audio and the lowest video layers are sent
	capacity     linkCapacity
	sustained    Bitrate   // moving average of the received bitrate, outside stateDrain and stateCompete
	increasedAt  mono.Time // the next increase is for the time since then
	emptyAt      mono.Time // when the path last had no queue
	decreases    decreaseSeries
	drain        drainState
	compete      competeState
}

// linkCapacity is the bitrate at which the path was last full. The zero value means unknown.
type linkCapacity struct {
	rate Bitrate
	at   mono.Time
}

// isNear reports whether rate is close to a capacity that was measured recently. The range starts below beta, so that
// it includes the target after a decrease (TestTwoCalls). A target above the range shows that the capacity has grown.
func (c linkCapacity) isNear(rate Bitrate, now mono.Time) bool {
	return now.Sub(c.at) < capacityLifetime && rate > 0.7*c.rate && rate < 1.2*c.rate
}

// decreaseSeries describes the latest decreases for delay that followed each other within seriesTimeout.
type decreaseSeries struct {
	firstAt, lastAt mono.Time
	isRepeated      bool    // the series has more than one decrease
	ackedBefore     Bitrate // the received bitrate at the first decrease; a drop in capacity lowers it
	targetBefore    Bitrate // the target to restore; a decrease saves it unless another came within seriesTimeout/2
}

func newRateController(cfg Config) rateController {
	return rateController{target: cfg.Start, lower: cfg.Min, upper: cfg.Max, sustained: cfg.Start / 2}
}

func (c *rateController) set(target Bitrate) { c.target = min(max(target, c.lower), c.upper) }

// restore enters stateHold after a delay that was not congestion, and raises the target if it has fallen below target.
func (c *rateController) restore(target Bitrate) {
	c.state = stateHold
	c.set(max(c.target, target))
}

func (c *rateController) isDrainingOrCompeting() bool {
	return c.state == stateDrain || c.state == stateCompete
}

// update chooses the next state after a feedback packet, and moves the target accordingly.
// It reports whether the target was decreased for delay. If stateCompete ends, the same packet chooses the next state.
func (c *rateController) update(u usage, o *observation) (decreased bool) {
	before := c.decreases.lastAt
	switch c.state {
	case stateDrain:
		c.updateDrain(o)
		return false
	case stateCompete:
		c.checkCompeteEnd(o)
	default:
		c.checkStandingQueue(o)
	}
	switch {
	case c.state == stateCompete:
		c.updateCompete(o)
	case u == usageSevere:
		c.enterDrain(o)
	case u == usageOveruse:
		c.state = stateDecrease
		c.updateDecrease(o)
	case u == usageNormal && o.sent >= minUtilization*c.target:
		c.state = stateIncrease
		c.updateIncrease(o)
	default:
		c.state, c.increasedAt = stateHold, o.now
	}
	return c.decreases.lastAt != before
}

// updateIncrease increases the target additively near the link's capacity, and otherwise multiplicatively (TestTwoCalls).
func (c *rateController) updateIncrease(o *observation) {
	if elapsed := c.takeIncreaseTime(o.now); c.capacity.isNear(c.target, o.now) {
		const margin = 50 * time.Millisecond // without it, a flow with a short RTT grows too fast (TestBottleneckAppearsAndClears)
		c.increaseTo(c.target+computeAdditiveIncrease(o.responseTime()+margin, elapsed), o)
	} else {
		c.increaseTo(c.target.Scale(1+increasePerSecond*elapsed.Seconds()), o)
	}
}

// takeIncreaseTime returns the time that an increase now accounts for.
func (c *rateController) takeIncreaseTime(now mono.Time) time.Duration {
	elapsed := min(now.Sub(c.increasedAt), maxIncreaseStep)
	c.increasedAt = now
	return elapsed
}

// computeAdditiveIncrease returns the growth in elapsed of a flow that adds one packet to each round trip.
func computeAdditiveIncrease(roundTrip, elapsed time.Duration) Bitrate {
	return Bitrate(8 * packetSize / roundTrip.Seconds() / roundTrip.Seconds() * elapsed.Seconds())
}

func (c *rateController) increaseTo(target Bitrate, o *observation) {
	if target = min(target, maxIncreaseRatio*min(o.acked, o.sent)+increaseSlack); target > c.target {
		c.set(target)
	}
}

// updateDecrease decreases the target, unless feedback cannot show the effect of the last decrease yet.
func (c *rateController) updateDecrease(o *observation) {
	const shrinkTime = 100 * time.Millisecond // the queue needs time to shrink, or it would cause a second decrease
	if o.now.Sub(c.decreases.lastAt) >= o.responseTime()+shrinkTime {
		// A link that delivers in bursts can briefly deliver far more than is sent (TestOversizedVideoStaysPausedBehindShaper).
		c.capacity = linkCapacity{min(o.recentAcked, rateTolerance*o.sent+increaseSlack), o.now}
		c.decrease(c.capacity.rate, o)
	}
}

// decrease takes the target below the bitrate that the path delivers. If earlier decreases have only
// made room for another flow, it enters stateCompete instead.
func (c *rateController) decrease(delivered Bitrate, o *observation) {
	s := &c.decreases
	if s.isRepeated = s.lastAt != 0 && o.now.Sub(s.lastAt) < seriesTimeout; s.isRepeated && c.isDisplaced(displacedShare, o) {
		c.enterCompete(o)
		return
	}
	target := beta * delivered
	if delivered > 0.9*o.recentSent { // a shortfall under 10 % is measurement error, so other traffic has built the queue (TestLinkBelowTheLowestLayer)
		target = max(target, beta*c.target)
	}
	// Keep the floor if the path has carried nearly that much, because the queue may be another flow's (TestRateControllerSpecialCases).
	if c.floor <= maxIncreaseRatio*c.sustained {
		target = max(target, c.floor)
	}
	if s.lastAt == 0 || o.now.Sub(s.lastAt) > seriesTimeout/2 {
		s.targetBefore = c.target
	}
	if !s.isRepeated {
		s.firstAt, s.ackedBefore = o.now, o.recentAcked
	}
	s.lastAt, c.increasedAt = o.now, o.now
	c.set(min(c.target, target))
}
