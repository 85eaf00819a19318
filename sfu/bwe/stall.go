package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A silence is the time between two arrivals. It is a stall if the packets after it arrive so fast that the path
	// could have delivered stallPackets full packets during it.
	stallPackets = 8
	// maxStall is the highest delay that is ignored while a stall lasts.
	maxStall = 500 * time.Millisecond
	// A receiver empties its socket when it runs. A backlog that outlasts this many silences and this much time is
	// the queue of a link that delivers in bursts (TestOversizedVideoStaysPausedBehindShaper).
	maxBacklogSilences = 3
	maxBacklogTime     = 300 * time.Millisecond
	// A receiver that stalls twice within starvedTime is starved of CPU time.
	starvedTime = 3 * time.Second
	// Probes to a starved receiver cannot be measured. A low target is instead doubled, or raised to minTrialRate,
	// at intervals that double while these trials cause congestion (TestStarvedReceiverGetsVideo).
	minTrialInterval = time.Second
	maxTrialInterval = 16 * time.Second
	minTrialRate     = 600 * Kbps
)

// delayEpisode is a period in which packets arrive late.
type delayEpisode struct {
	peak         time.Duration // of the queuing delay; 0 if there is no episode
	duration     time.Duration
	stalls       time.Duration // sum of the silences that a burst has followed
	silences     time.Duration // sum of the silences that no burst has followed yet
	lastSilence  time.Duration
	afterSilence packetResult // the packet that ended the last silence
	burstBytes   int          // received after that packet
	// Since the receiver last caught up.
	backlogSilences int
	backlogTime     time.Duration
}

func (ep *delayEpisode) isQueue() bool {
	return ep.backlogSilences > maxBacklogSilences && ep.backlogTime > maxBacklogTime
}

// stallDetector distinguishes a receiver that does not read its socket from a queue on the path. A bottleneck
// delivers late packets steadily, whereas a stalled receiver reports none and then a burst
// (TestShortStallKeepsAllVideos).
type stallDetector struct {
	episode       delayEpisode
	lastArrival   mono.Time
	targetBefore  Bitrate // the target when there was last no episode
	ended         bool    // the current feedback packet shows the end of a stall
	endedAt       mono.Time
	trialAt       mono.Time
	trialInterval time.Duration
	trialFailed   bool // a deep queue has formed since the last trial
	trialPartial  bool // the last trial fell short of the next layer, and so tested nothing
}

func (s *stallDetector) addPacket(p packetResult, queue time.Duration) {
	ep, silence := &s.episode, min(max(p.arrival.Sub(s.lastArrival), 0), queue)
	s.lastArrival = max(s.lastArrival, p.arrival)
	if queue < minThreshold && ep.peak == 0 {
		return
	}
	ep.peak, ep.duration = max(ep.peak, queue), ep.duration+silence
	if queue-silence < maxHostPause && !ep.isQueue() { // the receiver had caught up before this silence
		ep.backlogSilences, ep.backlogTime = 0, 0
	} else if ep.backlogTime += silence; silence > minThreshold {
		ep.backlogSilences++
	}
	if silence > minThreshold {
		ep.silences, ep.lastSilence, ep.afterSilence, ep.burstBytes = ep.silences+silence, silence, p, 0
	} else if p.sent.Sub(ep.afterSilence.sent) >= burstTime { // a shaper releases packets sent together (GSO) as a burst too
		ep.burstBytes += p.size
		if float64(ep.lastSilence)*float64(ep.burstBytes) >= stallPackets*packetSize*float64(s.lastArrival.Sub(ep.afterSilence.arrival)) {
			ep.stalls, ep.silences = ep.stalls+ep.silences, 0
		}
	}
	if queue < minThreshold {
		stalled := 2*ep.stalls > ep.duration && !ep.isQueue()
		s.ended, s.trialFailed = s.ended || stalled, s.trialFailed || !stalled && ep.peak > deepQueue
		*ep = delayEpisode{}
	}
}

func (s *stallDetector) isStarved(now mono.Time) bool {
	return s.endedAt != 0 && now.Sub(s.endedAt) < starvedTime
}

// isStalled reports whether stalls account for most of the current episode.
func (s *stallDetector) isStalled(o *observation) bool {
	ep := &s.episode
	stalls := ep.stalls
	// The burst may be in the next feedback packet. Assume so if the receiver has just stalled, or if a single silence is
	// too long to be a drop in capacity (TestStallsDoNotHideABottleneck).
	if s.isStarved(o.now) || ep.silences == ep.lastSilence && maxCapacityDrop*RateOf(packetSize, ep.silences) < o.recentSent {
		stalls += ep.silences
	}
	return 2*stalls > ep.duration && ep.peak <= maxStall && !ep.isQueue()
}

// finish records the end of a stall, and returns the target, which it may raise on trial for a starved receiver.
func (s *stallDetector) finish(target Bitrate, o *observation) Bitrate {
	isStarved := s.isStarved(o.now)
	s.ended, s.endedAt = false, o.now
	interval := minTrialInterval
	if s.trialFailed {
		interval = min(2*s.trialInterval, maxTrialInterval)
	}
	isLow := target < minTrialRate/2 || o.sent < target/3
	if !isStarved || !isLow || o.wanted <= target || o.loss > minLimitLoss || o.now.Sub(s.trialAt) < interval {
		return target
	}
	if s.trialFailed || !s.trialPartial {
		s.trialInterval = max(interval, minTrialInterval)
	}
	target = min(1.1*o.wanted, max(2*target, minTrialRate))
	s.trialAt, s.trialFailed, s.trialPartial, s.targetBefore = o.now, false, target < o.wanted, target
	return target
}
