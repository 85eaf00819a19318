package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A probe is refuted if severe congestion takes the target below refutedShare of its bitrate within probation.
	probation    = 5 * second
	refutedShare = 0.7

	// Pauses after two probes that are less than pauseMemory apart refute the second probe.
	pauseMemory = 10 * second
	idleShare   = 0.25 // of the target; a lower send rate suggests that all video is paused

	minLongProbe   = 500 * millisecond
	maxFirstProbe  = 3 * second         // until a long probe is refuted too
	maxLongProbe   = 2 * longProbeRetry // a bucket of any size refills only between two probes
	longProbeRetry = 6 * second
	longProbeDrain = 300 * millisecond // for the queue of an aborted probe
	shaperMemory   = 120 * second
)

// shaperDetector recognizes a token bucket, which passes a short probe at any bitrate. Probes on
// such a path last long enough to empty the bucket.
type shaperDetector struct {
	proven    float64 // bitrate of the last successful probe; 0 once it is refuted
	provenAt  mono.Time
	refuted   float64 // bitrate of the last refuted probe
	refutedAt mono.Time
	length    time.Duration // of long probes; it doubles while they are refuted too

	pausedProbeAt mono.Time // provenAt of the last probe that a pause contradicted
	fromIdle      bool      // the last probe started on a nearly idle path

	got, lost int // bytes of the current probe as of the previous feedback
}

// isNearlyIdle reports whether the send rate is far below the target.
func isNearlyIdle(sent *meter, target float64, now mono.Time) bool {
	return sent.rate(int64(now)/1000, 475_000) < idleShare*target
}

// isSuspected reports whether a probe was refuted and none has succeeded near its bitrate since.
func (s *shaperDetector) isSuspected() bool { return s.length > 0 && s.proven < backoff*s.refuted }

// isOnProbation reports whether the target rests on a recent probe.
func (s *shaperDetector) isOnProbation(now mono.Time) bool {
	return s.proven > 0 && now.Sub(s.provenAt) < probation+s.length
}

// isContradicted reports whether target is far below the bitrate of a recent probe.
func (s *shaperDetector) isContradicted(now mono.Time, target float64) bool {
	return s.isOnProbation(now) && target < refutedShare*s.proven
}

// isProbing reports whether a long probe is under way.
func (s *shaperDetector) isProbing(p *prober) bool { return (p.active || p.pending) && s.isSuspected() }

// checkOverload reviews the last probe if the target was just reduced for a queue that is deep or
// overflows, or for a repeated pause. Milder congestion refutes no probe: it is how a flow gains
// its share of a shared link.
func (s *shaperDetector) checkOverload(e *Estimator, now mono.Time) {
	reduced := e.ctl.held || now.Sub(e.ctl.cutAt) < 2*e.response()
	if reduced && !e.ctl.rivalry && (e.delay.newest() > deep || e.loss.recent(now) && e.loss.ratio(now) > lossyShare) {
		s.reviewProbe(now, e.target)
	}
	// Pausing the only video keeps the queue shallow, however far that video exceeds the link.
	if e.ctl.held && s.fromIdle && s.isContradicted(now, e.target) && s.pausedProbeAt != s.provenAt {
		if s.length > 0 || s.pausedProbeAt != 0 && s.provenAt.Sub(s.pausedProbeAt) < pauseMemory {
			s.reviewProbe(now, e.target)
			s.length = max(s.length, maxFirstProbe) // the bucket had little time to refill, so its size is unknown
		}
		s.pausedProbeAt = s.provenAt
	}
}

// reviewProbe lengthens the probes if a reduction to target refutes the last one.
func (s *shaperDetector) reviewProbe(now mono.Time, target float64) {
	if s.isContradicted(now, target) {
		s.proven, s.refuted, s.refutedAt = 0, s.proven, now
		limit := maxLongProbe
		if s.length == 0 {
			limit = maxFirstProbe
		}
		s.length = min(max(2*s.length, s.length+2*now.Sub(s.provenAt), minLongProbe), limit)
	}
}

// noteBucket takes a limit that drops packets without a queue, which only a token bucket does.
func (s *shaperDetector) noteBucket(now mono.Time, target, limit float64) {
	s.reviewProbe(now, target)
	s.proven, s.refuted, s.refutedAt, s.length = 0, max(s.refuted, 2*limit), now, max(s.length, maxFirstProbe)
}

// startProbe returns the minimum duration of a probe that starts now.
func (s *shaperDetector) startProbe(now mono.Time, idle bool) time.Duration {
	s.got, s.lost, s.fromIdle = 0, 0, idle
	if !s.isSuspected() && !s.isOnProbation(now) || now.Sub(s.refutedAt) > shaperMemory {
		s.length, s.refuted = 0, 0
	}
	if s.isSuspected() {
		return s.length
	}
	return probeTime
}

// abortIfCongested ends a long probe at the first feedback that shows a queue or heavy loss.
func (s *shaperDetector) abortIfCongested(e *Estimator, now mono.Time) {
	p := &e.probe
	if !s.isProbing(p) {
		return
	}
	got, lost := p.got-s.got, p.lost-s.lost
	s.got, s.lost = p.got, p.lost
	if e.delay.newest() > e.threshold() || lost > packetSize && float64(lost) > e.lossControl.getTolerance()*float64(got+lost) {
		p.active, p.pending = false, false
		p.nextAt, p.shadow = now.Add(longProbeRetry), now.Add(e.response()).Add(longProbeDrain)
	}
}
