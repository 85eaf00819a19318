package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// Less loss than lossMinimum is no sign of a limit. More than severeLoss needs no second sample.
	lossMinimum = 0.10
	severeLoss  = 0.4

	// maxInherent is the most loss that is taken to be independent of the send rate. The estimate follows
	// the samples with the time constant inherentMemory, but only up to lastingInherent, so that higher
	// loss is tested again.
	maxInherent     = 0.3
	lastingInherent = 0.15
	inherentMemory  = 5 * second

	// A sample has at least so many packets, and lasts at least so long.
	lossSamplePackets = 30
	lossSampleTime    = 300 * millisecond
	reorderWindow     = 70 * millisecond
	// A limit lets some packets through. If none arrives for outageTime, the path is interrupted.
	outageTime = 70 * millisecond
	// trialTime is how long a reduction must keep the loss low to show a limit.
	trialTime = 2 * second
)

// lossControl keeps the target near what the link delivers when it drops packets without queuing them.
//
// A link has a limit, and an inherent loss that does not depend on the send rate. Loss beyond the
// inherent one takes the target below the delivered rate, on trial. If the loss persists although less is
// sent than the link has just delivered, it is inherent, and the target returns.
type lossControl struct {
	inherent float64
	next     int64     // the first packet that no sample has counted
	after    mono.Time // packets that left before this time do not count
	passed   mono.Time // when the last packet that has arrived left
	sample   lossSample
	wasHigh  bool // the loss of the previous sample

	// The reduction on trial.
	before    float64    // the target; 0: there is no trial
	delivered float64    // bit/s
	isLimit   bool       // delivered is the limit, if there is one. A token bucket delivers more until the loss begins.
	ratio     float64    // of the loss that caused it
	since     lossSample // all samples of the trial
}

// lossSample counts bytes, because a policer drops large packets first.
type lossSample struct {
	first, last mono.Time // send times
	packets     int
	sent, lost  float64
}

func (s *lossSample) getRatio() float64 { return s.lost / max(s.sent, 1) }

// toRate converts bytes of the sample to bit/s.
func (s *lossSample) toRate(bytes float64) float64 {
	return 8 * bytes * float64(second) / float64(max(s.last.Sub(s.first), 1))
}

func (s *lossSample) add(other lossSample) {
	if s.packets == 0 {
		s.first = other.first
	}
	s.last, s.packets, s.sent, s.lost = other.last, s.packets+other.packets, s.sent+other.sent, s.lost+other.lost
}

// getTolerance returns the highest loss that the inherent loss explains.
func (l *lossControl) getTolerance() float64 { return max(lossMinimum, 1.5*l.inherent+0.06) }

// countPackets adds the packets whose fate is certain. Those of a probe are judged with it.
func (l *lossControl) countPackets(f *flight, certainBefore, now mono.Time) {
	for l.next = max(l.next, f.next-int64(len(f.ring))); l.next < f.newest; l.next++ {
		r := f.get(l.next)
		if r == nil || r.state&(received|missed) == 0 {
			continue
		}
		at := f.sentAt(r, now)
		if at >= certainBefore {
			return
		}
		if r.state&received != 0 {
			l.passed = at
		}
		isOutage := at.Sub(l.passed) > outageTime && l.before == 0 // at a trial's low rate, a burst of loss lasts as long
		if r.probe != NoProbe || at < l.after || at.Sub(l.sample.last) > probeIdle || isOutage {
			l.sample = lossSample{last: at}
			continue
		}
		packet := lossSample{first: at, last: at, packets: 1, sent: float64(r.size)}
		if r.state&received == 0 {
			packet.lost = packet.sent
		}
		l.sample.add(packet)
	}
}

// followLoss moves the target whenever a sample is complete.
func (e *Estimator) followLoss(now mono.Time) {
	l := &e.lossControl
	if e.delay.low() > 2*e.threshold() || e.ctl.rivalry { // a queue overflows, which is for the delay-based control
		l.after, l.before, l.wasHigh = now, 0, false
	}
	l.countPackets(&e.flight, mono.Time(time.Duration(int64(e.delay.lastSent)*1000)-reorderWindow), now)
	s := l.sample
	if s.packets < lossSamplePackets || s.last.Sub(s.first) < lossSampleTime {
		return
	}
	ratio, wasHigh := s.getRatio(), l.wasHigh
	l.sample, l.wasHigh = lossSample{last: s.last}, ratio > l.getTolerance()
	switch {
	case l.before > 0 && l.isLimit && s.toRate(s.sent) < l.delivered && ratio < 2*maxInherent:
		e.judgeTrial(s, now)
	case l.wasHigh && (wasHigh || ratio > severeLoss):
		l.delivered = min(s.toRate(s.sent-s.lost), e.acked.rate(e.clock, 300_000))
		l.isLimit = wasHigh
		l.before, l.ratio, l.since, l.after = max(l.before, e.target), ratio, lossSample{}, now.Add(e.response())
		e.set(min(e.target, backoff*l.delivered))
		e.probe.overuse(now, e.target)
		e.shaper.noteBucket(now, e.target, l.delivered)
	case l.wasHigh:
	case l.before > 0:
		e.judgeTrial(s, now)
	default:
		l.inherent += (min(ratio, lastingInherent) - l.inherent) * min(float64(s.last.Sub(s.first))/float64(inherentMemory), 1)
	}
}

func (e *Estimator) judgeTrial(s lossSample, now mono.Time) {
	l := &e.lossControl
	l.since.add(s)
	switch ratio := l.since.getRatio(); {
	case ratio > 0.4*min(l.ratio, maxInherent) && l.since.lost > 2*packetSize:
		e.set(max(e.target, l.before))
		e.shaper = shaperDetector{}
		l.before, l.wasHigh, l.inherent = 0, false, min(max(ratio, l.ratio), maxInherent)
	case l.since.last.Sub(l.since.first) >= trialTime:
		l.before, l.inherent = 0, ratio
		e.ctl.limit, e.ctl.limitAt = l.delivered, now
	}
}
