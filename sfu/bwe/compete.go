package bwe

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// Another flow competes if overuse recurs although the send rate is below displacedShare of the bitrate before
	// the decreases, or if a queue has stood for standingQueueTime and the send rate is below standingQueueShare of it.
	displacedShare     = 0.4
	standingQueueShare = 0.75
	standingQueueTime  = 1500 * time.Millisecond
	// reclaimedShare of that bitrate is then taken back, because the other flow would not return it. The result may
	// exceed maxIncreaseRatio times the received bitrate by reclaimSlack, because little is received while video pauses.
	reclaimedShare = 0.6
	reclaimSlack   = 100 * Kbps
	// competeEndTime is how long the queue must stay empty for the other flow to count as gone.
	competeEndTime = 2 * time.Second
	// competeBeta is the decrease for a loss. CUBIC's is 0.7 (RFC 9438).
	competeBeta = 0.75
	// minShare is the bitrate that a flow may take beside others, even if it has never sustained it.
	minShare = 200 * Kbps
	// smallFlow is the bitrate below which a flow is not what fills a shared queue.
	smallFlow = 600 * Kbps
	// soleFlowWindow spans several cycles of the loss-based AIMD. The flow is alone if in that time its send rate
	// has a standard deviation of minSentDeviation times the mean, and its received bitrate one of less than
	// maxAckedDeviation times that of the send rate.
	soleFlowWindow    = 6 * time.Second
	minSentDeviation  = 0.1
	maxAckedDeviation = 0.125
)

// competeState belongs to stateCompete. A loss-based flow such as TCP takes whatever a delay-based one gives up,
// so the controller then behaves like TCP itself (TestGreedyRival).
type competeState struct {
	queuedAt    mono.Time // when the path last had a queue
	decreasedAt mono.Time // the last decrease for loss
	windowAt    mono.Time // start of the current soleFlowWindow
	sent, acked moments
}

// isDisplaced reports whether the send rate has fallen below a share of the bitrate before the decreases,
// although no queue of this sender is draining, which would make packets arrive faster than they are sent.
func (c *rateController) isDisplaced(share Bitrate, o *observation) bool {
	return o.sent < share*c.decreases.ackedBefore && o.acked <= rateTolerance*o.sent
}

// checkStandingQueue enters stateCompete if a queue outlasts the decreases that should have drained it (TestRateControllerTransitions).
func (c *rateController) checkStandingQueue(o *observation) {
	c.sustained += (o.acked - c.sustained).Scale(float64(o.interval) / float64(sustainedMemory))
	if o.queue < o.threshold {
		c.emptyAt = o.now
	} else if o.now.Sub(c.emptyAt) > standingQueueTime && c.isDisplaced(standingQueueShare, o) {
		c.enterCompete(o)
	}
}

// enterCompete enters stateCompete, and raises the target if it is below the reclaimed bitrate or the floor (TestRateControllerSpecialCases).
func (c *rateController) enterCompete(o *observation) {
	c.state, c.increasedAt = stateCompete, o.now
	c.compete = competeState{queuedAt: o.now, decreasedAt: o.now, windowAt: o.now}
	c.set(max(c.target, min(reclaimedShare*c.decreases.ackedBefore, maxIncreaseRatio*o.acked+reclaimSlack), c.findCompeteFloor(o)))
}

// findCompeteFloor returns the lowest target in stateCompete, since pausing video would not drain the queue. In case the
// floor does not fit, it is capped near what the path has sustained, and is 0 under heavy loss (TestLinkBelowTheLowestLayer).
func (c *rateController) findCompeteFloor(o *observation) Bitrate {
	if o.loss > maxInherentLoss {
		return 0
	}
	return min(c.floor, max(maxIncreaseRatio*c.sustained, minShare))
}

// updateCompete adds a packet for each round trip, and decreases at most once in a round trip for loss.
func (c *rateController) updateCompete(o *observation) {
	roundTrip := max(o.rtt, minRTT) + o.queue
	if o.hasFreshLoss() && o.now.Sub(c.compete.decreasedAt) > roundTrip {
		c.compete.decreasedAt, c.increasedAt = o.now, o.now
		c.set(max(competeBeta*min(c.target, rateTolerance*o.acked), c.findCompeteFloor(o)))
		return
	}
	if c.compete.queuedAt < o.now { // the queue is empty, so the other flow may have gone (TestGreedyRival)
		roundTrip = max(roundTrip, 150*time.Millisecond) // grow as slowly as behind a queue, or this flow would build its own
	}
	target := c.target + computeAdditiveIncrease(roundTrip, c.takeIncreaseTime(o.now))
	// Probes cannot be measured in a shared queue, so the target may grow to the next layer without one (TestRateControllerSpecialCases).
	c.set(max(c.target, min(target, o.wanted), c.findCompeteFloor(o)))
	c.increaseTo(target, o)
}

// checkCompeteEnd leaves stateCompete if the other flow has gone, or never existed.
func (c *rateController) checkCompeteEnd(o *observation) {
	s := &c.compete
	if o.queue >= minThreshold+o.jitter.times(4) {
		s.queuedAt = o.now
	}
	if o.now.Sub(s.queuedAt) > competeEndTime {
		c.state = stateHold
	}
	if s.isSoleFlow(o) {
		c.state, c.emptyAt, c.decreases.ackedBefore, c.sustained = stateHold, o.now, o.acked, o.acked
		c.set(min(c.target, beta*o.acked))
	}
}

// isSoleFlow reports, at the end of each window, whether this flow has filled the queue by itself. In a shared
// queue a flow receives more when it sends more. Alone, it receives the link's rate whatever it sends
// (TestScreenDoesNotCompeteWithItself).
func (s *competeState) isSoleFlow(o *observation) bool {
	s.sent.add(o.sent)
	s.acked.add(o.acked)
	if o.now.Sub(s.windowAt) < soleFlowWindow {
		return false
	}
	sent, acked := s.sent, s.acked
	s.windowAt, s.sent, s.acked = o.now, moments{}, moments{}
	return sent.deviation() > minSentDeviation*sent.mean && acked.deviation() < maxAckedDeviation*sent.deviation()
}

// moments computes the mean and the standard deviation of bitrates, by Welford's algorithm.
type moments struct{ n, mean, squares float64 }

func (m *moments) add(rate Bitrate) {
	m.n++
	d := float64(rate) - m.mean
	m.mean += d / m.n
	m.squares += d * (float64(rate) - m.mean)
}

func (m *moments) deviation() float64 { return math.Sqrt(m.squares / m.n) }
