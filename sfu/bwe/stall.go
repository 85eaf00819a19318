package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A gap in the arrivals is a stall if the packets after it show that the path could have delivered
	// so many large packets meanwhile.
	stallPackets = 8

	// A receiver empties its socket when it runs. A backlog that outlasts so many gaps and so many
	// microseconds is the queue of a link that delivers in bursts.
	maxBacklogGaps = 3
	maxBacklogTime = 300_000

	maxStall = 500_000 // microseconds

	// A receiver that stalls twice within starvedWithin is starved. It gets back only a share of a
	// reduced target, because the load may be the cause.
	starvedWithin = 3 * second
	starvedShare  = 0.7

	// Probes to a starved receiver cannot be measured, so a low target is raised on trial, at intervals
	// that double while the trials cause congestion.
	minTrialInterval = second
	maxTrialInterval = 16 * second
	trialRate        = 600_000
)

// delayEpisode is a period in which packets arrive late. Times are microseconds of the receiver's clock.
type delayEpisode struct {
	peak     time.Duration // queuing delay; 0: there is no episode
	duration time.Duration
	stalls   time.Duration // sum of the gaps that a burst followed
	gaps     time.Duration // sum of the later gaps

	lastGap    time.Duration
	lastGapEnd mono.Time
	burstBytes int64     // since lastGapEnd
	batchSent  mono.Time // send time of the packet that ended the last gap

	backlogGaps int64
	backlogTime time.Duration // since the receiver last caught up
}

// isQueue reports whether the backlog has lasted too long for a stall.
func (ep *delayEpisode) isQueue() bool {
	return ep.backlogGaps > maxBacklogGaps && ep.backlogTime > maxBacklogTime
}

// trackBacklog takes a packet's queuing delay and the gap before its arrival.
func (ep *delayEpisode) trackBacklog(queue, gap time.Duration) {
	if queue-gap < moment && !ep.isQueue() { // less may be jitter
		ep.backlogGaps, ep.backlogTime = 0, 0
	} else if ep.backlogTime += gap; gap > quiet {
		ep.backlogGaps++
	}
}

// stallDetector distinguishes a receiver that does not read its socket from a queue on the path. A
// bottleneck delivers late packets steadily; a stalled receiver reports none, and then a burst.
type stallDetector struct {
	episode     delayEpisode
	lastArrival mono.Time // microseconds of the receiver's clock
	before      float64   // the target before the episode

	ended              bool // a stall ended in the feedback at hand
	lastAt, restoredAt mono.Time

	trialAt       mono.Time
	trialInterval time.Duration
	trialFailed   bool
	trialPartial  bool // the last trial fell short of the next layer, and so tested nothing
}

// addPacket takes a send time, an arrival time and the queuing delay, in microseconds.
func (s *stallDetector) addPacket(sent, arrival mono.Time, queue time.Duration, size int) {
	ep, gap := &s.episode, min(max(arrival.Sub(s.lastArrival), 0), queue)
	s.lastArrival = max(s.lastArrival, arrival)
	if queue < quiet && ep.peak == 0 {
		return
	}
	ep.peak, ep.duration = max(ep.peak, queue), ep.duration+gap
	ep.trackBacklog(queue, gap)
	if gap > quiet {
		ep.batchSent = sent
		ep.gaps, ep.lastGap, ep.lastGapEnd, ep.burstBytes = ep.gaps+gap, gap, arrival, 0
	} else if sent.Sub(ep.batchSent) >= burst { // a shaper releases a GSO batch whole, at any rate
		if ep.burstBytes += int64(size); time.Duration(int64(ep.lastGap)*ep.burstBytes) >= stallPackets*packetSize*s.lastArrival.Sub(ep.lastGapEnd) {
			ep.stalls, ep.gaps = ep.stalls+ep.gaps, 0
		}
	}
	if queue < quiet {
		stalled := 2*ep.stalls > ep.duration && !ep.isQueue()
		s.ended, s.trialFailed = s.ended || stalled, s.trialFailed || !stalled && ep.peak > deep
		*ep = delayEpisode{}
	}
}

// excuseDelay reports whether a stall explains the delay in this feedback. When a stall has ended, it
// undoes the reductions that the stall caused.
func (s *stallDetector) excuseDelay(e *Estimator, now mono.Time) bool {
	c, ep := &e.ctl, &s.episode
	starved, stalls := s.lastAt != 0 && now.Sub(s.lastAt) < starvedWithin, ep.stalls
	// The burst may be in the next feedback. A path hardly collapses so far between two packets.
	if starved || ep.gaps == ep.lastGap && float64(ep.gaps)*e.sent.rate(int64(now)/1000, 300_000) > collapse*packetSize*8e6 {
		stalls += ep.gaps
	}
	if s.ended {
		s.ended, s.lastAt, c.held = false, now, false
		s.restoreTarget(e, now)
		if starved {
			s.raiseOnTrial(e, now)
		}
		s.before = e.target
	} else if c.held || 2*stalls <= ep.duration || ep.peak > maxStall || ep.isQueue() {
		return false
	}
	c.doubt, c.silent, c.over, c.slow, c.clearAt = false, false, false, 0, now
	return true
}

// noteTarget remembers the target after a feedback.
func (s *stallDetector) noteTarget(target float64) {
	if s.episode.peak == 0 {
		s.before = target
	}
}

func (s *stallDetector) restoreTarget(e *Estimator, now mono.Time) {
	if e.target >= s.before {
		return
	}
	if s.restoredAt != 0 && now.Sub(s.restoredAt) < starvedWithin {
		s.before *= starvedShare
	}
	s.restoredAt, e.ctl.rivalry = now, false
	e.set(max(e.target, s.before))
}

// raiseOnTrial raises the target if it is too low for video: small, or mostly unused.
func (s *stallDetector) raiseOnTrial(e *Estimator, now mono.Time) {
	low := e.target < trialRate/2 || e.sent.rate(int64(now)/1000, 475_000) < e.target/3
	interval := minTrialInterval
	if s.trialFailed {
		interval = min(2*s.trialInterval, maxTrialInterval)
	}
	if low && e.probe.want > e.target && e.loss.ratio(now) <= lossMinimum && now.Sub(s.trialAt) >= interval {
		if s.trialFailed || !s.trialPartial {
			s.trialInterval = max(interval, minTrialInterval)
		}
		e.set(min(1.1*e.probe.want, max(2*e.target, trialRate)))
		s.trialAt, s.trialFailed, s.trialPartial = now, false, e.target < e.probe.want
	}
}
