package bwe

const (
	// A probe is refuted if severe congestion takes the target below refutedShare of its bitrate within probation.
	probation    = 5 * second
	refutedShare = 0.7

	minLongProbe   = 500 * millisecond
	maxLongProbe   = 3 * second
	longProbeRetry = 6 * second
	longProbeDrain = 300 * millisecond // for the queue of an aborted probe
	shaperMemory   = 120 * second
)

// shaperDetector recognizes a token bucket, which passes a short probe at any bitrate. Probes on
// such a path last long enough to empty the bucket.
type shaperDetector struct {
	proven    float64 // bitrate of the last successful probe; 0 once it is refuted
	provenAt  int64
	refutedAt int64
	length    int64 // of long probes; it doubles while they are refuted too

	got, lost int // bytes of the current probe as of the previous feedback
}

// isSuspected reports whether a probe was refuted and none has succeeded since.
func (s *shaperDetector) isSuspected() bool { return s.length > 0 && s.proven == 0 }

// isOnProbation reports whether the target rests on a recent probe.
func (s *shaperDetector) isOnProbation(now int64) bool {
	return s.proven > 0 && now-s.provenAt < probation
}

// isProbing reports whether a long probe is under way.
func (s *shaperDetector) isProbing(p *prober) bool { return (p.active || p.pending) && s.isSuspected() }

// checkOverload reviews the last probe if the target was just reduced for a queue that is deep or
// overflows. Milder congestion refutes no probe: it is how a flow gains its share of a shared link.
func (s *shaperDetector) checkOverload(e *Estimator, now int64) {
	reduced := e.ctl.held || now-e.ctl.cutAt < 2*e.response()
	if reduced && !e.ctl.rivalry && (e.delay.newest() > deep || e.loss.recent(now) && e.loss.ratio(now) > lossyShare) {
		s.reviewProbe(now, e.target)
	}
}

// reviewProbe lengthens the probes if a reduction to target refutes the last one.
func (s *shaperDetector) reviewProbe(now int64, target float64) {
	if s.isOnProbation(now) && target < refutedShare*s.proven {
		s.proven, s.refutedAt = 0, now
		s.length = min(max(2*s.length, 2*(now-s.provenAt), minLongProbe), maxLongProbe)
	}
}

// startProbe returns the minimum duration of a probe that starts now.
func (s *shaperDetector) startProbe(now int64) int64 {
	s.got, s.lost = 0, 0
	if s.proven > 0 && !s.isOnProbation(now) || now-s.refutedAt > shaperMemory {
		s.length = 0
	}
	if s.isSuspected() {
		return s.length
	}
	return probeTime
}

// abortIfCongested ends a long probe at the first feedback that shows a queue or heavy loss.
func (s *shaperDetector) abortIfCongested(e *Estimator, now int64) {
	p := &e.probe
	if !s.isProbing(p) {
		return
	}
	got, lost := p.got-s.got, p.lost-s.lost
	s.got, s.lost = p.got, p.lost
	if e.delay.newest() > e.threshold() || lost > packetSize && float64(lost) > heavyLoss*float64(got+lost) {
		p.active, p.pending = false, false
		p.nextAt, p.shadow = now+longProbeRetry, now+e.response()+longProbeDrain
	}
}
