package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A probe was misleading if severe congestion takes the target below misledShare of its bitrate within probation.
	probation   = 5 * time.Second
	misledShare = 0.7
	// The bounds of a long probe. A bucket of any size refills only between two probes, so twice that time empties it.
	minLongProbe      = 500 * time.Millisecond
	maxFirstLongProbe = 3 * time.Second
	maxLongProbe      = 2 * longProbeRetry
	// longProbeRetry is the wait after a long probe has failed, and longProbeDrainTime the time that its queue needs.
	longProbeRetry     = 6 * time.Second
	longProbeDrainTime = 300 * time.Millisecond
	// bucketMemory is the time after which probes are short again.
	bucketMemory = 2 * time.Minute
)

// bucketDetector recognizes a token bucket, which passes a short probe at any bitrate. Probes on such a path
// last long enough to empty the bucket (TestOversizedVideoStaysPausedBehindShaper).
type bucketDetector struct {
	passedRate     Bitrate // of the last probe that passed; 0 once it has proved misleading
	passedAt       mono.Time
	failedRate     Bitrate // of the last misleading probe
	failedAt       mono.Time
	probeTime      time.Duration // of long probes; it doubles each time one is misleading too
	received, lost int           // bytes of the current probe as of the previous feedback packet
}

// isSuspected reports whether a probe was misleading, and none has passed near its bitrate since.
func (b *bucketDetector) isSuspected() bool {
	return b.probeTime > 0 && b.passedRate < beta*b.failedRate
}

// isOnProbation reports whether the target rests on a recent probe.
func (b *bucketDetector) isOnProbation(now mono.Time) bool {
	return b.passedRate > 0 && now.Sub(b.passedAt) < probation+b.probeTime
}

// checkOverload reviews the last probe if the target was just decreased for a queue that is deep or overflows.
// Milder congestion does not count: it is how a flow gains its share of a shared link.
func (b *bucketDetector) checkOverload(o *observation, target Bitrate, state rateState, decreasedAt mono.Time) {
	decreased := state == stateDrain || state != stateCompete && o.now.Sub(decreasedAt) < 2*o.responseTime()
	if decreased && (o.latest > deepQueue || o.hasFreshLoss() && o.loss > lossyFraction) {
		b.reviewProbe(target, o.now)
	}
}

// reviewProbe lengthens the probes if a decrease to target shows that the last one was misleading.
func (b *bucketDetector) reviewProbe(target Bitrate, now mono.Time) {
	if !b.isOnProbation(now) || target >= misledShare*b.passedRate {
		return
	}
	limit := maxLongProbe
	if b.probeTime == 0 {
		limit = maxFirstLongProbe
	}
	b.passedRate, b.failedRate, b.failedAt = 0, b.passedRate, now
	b.probeTime = min(max(2*b.probeTime, b.probeTime+2*now.Sub(b.passedAt), minLongProbe), limit)
}

// recordPolicer takes a limit that drops packets without a queue, which only a token bucket does.
func (b *bucketDetector) recordPolicer(target, limit Bitrate, now mono.Time) {
	b.reviewProbe(target, now)
	b.passedRate, b.failedRate, b.failedAt, b.probeTime = 0, max(b.failedRate, 2*limit), now, max(b.probeTime, maxFirstLongProbe)
}

// startProbe returns the minimum duration of a probe that starts now.
func (b *bucketDetector) startProbe(now mono.Time) time.Duration {
	b.received, b.lost = 0, 0
	if !b.isSuspected() && !b.isOnProbation(now) || now.Sub(b.failedAt) > bucketMemory {
		b.probeTime, b.failedRate = 0, 0
	}
	if b.isSuspected() {
		return b.probeTime
	}
	return minProbeTime
}

// isEmptied reports whether this feedback packet shows a queue or heavy loss, either of which ends a long probe.
func (b *bucketDetector) isEmptied(p *probeCluster, o *observation, lossTolerance float64) bool {
	received, lost := p.received-b.received, p.lost-b.lost
	b.received, b.lost = p.received, p.lost
	return o.latest > o.threshold || lost > packetSize && float64(lost) > lossTolerance*float64(received+lost)
}
