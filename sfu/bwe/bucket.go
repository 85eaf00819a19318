package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A probe was misleading if severe congestion takes the target below misleadingTargetRatio times its bitrate within probation.
	probation             = 5 * time.Second
	misleadingTargetRatio = 0.7
	// The bounds of a long probe. However large a bucket is, it regains only longProbeRetry of its rate between two
	// probes. A probe at 1.5 times that rate or more uses those tokens up within twice that time.
	minLongProbe      = 500 * time.Millisecond
	maxFirstLongProbe = 3 * time.Second
	maxLongProbe      = 2 * longProbeRetry
	// longProbeRetry is the wait after a long probe has failed, and longProbeDrainTime the time that its queue needs.
	longProbeRetry     = 6 * time.Second
	longProbeDrainTime = 300 * time.Millisecond
	// A long probe may lose one packet beyond the tolerance, and four more for each percent of inherent loss, up to maxExcessPackets.
	excessPacketsPerLoss = 400
	maxExcessPackets     = 10
	// bucketMemory is the time after which probes are short again.
	bucketMemory = 2 * time.Minute
)

// bucketDetector recognizes a token bucket, which passes a short probe at any bitrate. Probes on such a path
// last long enough to empty the bucket (TestOversizedVideoStaysPausedBehindShaper).
type bucketDetector struct {
	passedRate     Bitrate // of the last probe that passed; 0 once it has proved misleading
	passedAt       mono.Time
	failedRate     Bitrate // of the last misleading probe; recordPolicer raises it to twice a policer's limit
	failedAt       mono.Time
	probeTime      time.Duration // of long probes; it at least doubles each time one is misleading too
	received, lost int           // bytes of the current probe as of the previous feedback packet
	excessLoss     float64       // bytes that the current probe has recently lost beyond the tolerance
}

// isSuspected reports whether a probe was misleading, and none has passed near its bitrate since.
func (b *bucketDetector) isSuspected() bool {
	return b.probeTime > 0 && b.passedRate < beta*b.failedRate
}

// isOnProbation reports whether the target rests on a recent probe.
func (b *bucketDetector) isOnProbation(now mono.Time) bool {
	return b.passedRate > 0 && now.Sub(b.passedAt) < probation+b.probeTime
}

// checkOverload lengthens the probes if a deep or overflowing queue has just taken the target far below the last one.
// Milder congestion does not count: it is how a flow gains its share of a shared link.
func (b *bucketDetector) checkOverload(o *observation, target Bitrate, state rateState, decreasedAt mono.Time) {
	decreased := state == stateDrain || state != stateCompete && o.now.Sub(decreasedAt) < 2*o.responseTime()
	if decreased && (o.latest > deepQueue || o.hasFreshLoss() && o.loss > lossyFraction) {
		b.lengthenProbesIfMisled(target, o.now)
	}
}

// lengthenProbesIfMisled marks the last probe as misleading if it is on probation and target is far below its bitrate.
func (b *bucketDetector) lengthenProbesIfMisled(target Bitrate, now mono.Time) {
	if !b.isOnProbation(now) || target >= misleadingTargetRatio*b.passedRate {
		return
	}
	limit := maxLongProbe
	if b.probeTime == 0 {
		limit = maxFirstLongProbe
	}
	b.passedRate, b.failedRate, b.failedAt = 0, b.passedRate, now
	b.probeTime = min(max(2*b.probeTime, b.probeTime+2*now.Sub(b.passedAt), minLongProbe), limit)
}

// recordPolicer makes the probes long, because a limit that drops packets without queuing them is a token bucket.
func (b *bucketDetector) recordPolicer(target, limit Bitrate, now mono.Time) {
	b.lengthenProbesIfMisled(target, now)
	b.passedRate, b.failedRate, b.failedAt, b.probeTime = 0, max(b.failedRate, 2*limit), now, max(b.probeTime, maxFirstLongProbe)
}

// startProbe returns the minimum duration of a probe that starts now.
func (b *bucketDetector) startProbe(now mono.Time) time.Duration {
	b.received, b.lost, b.excessLoss = 0, 0, 0
	if !b.isSuspected() && !b.isOnProbation(now) || now.Sub(b.failedAt) > bucketMemory {
		b.probeTime, b.failedRate = 0, 0
	}
	if b.isSuspected() {
		return b.probeTime
	}
	return minProbeTime
}

// isEmptied reports whether feedback shows a queue or lasting loss, either of which ends a long probe.
// Random loss exceeds the tolerance in some of a long probe's feedback packets, so the excess is summed, and
// a lossy link may have more of it (TestVideoRecoversOnALossyLink).
func (b *bucketDetector) isEmptied(p *probeCluster, o *observation, lossTolerance, inherentLoss float64) bool {
	received, lost := p.received-b.received, p.lost-b.lost
	b.received, b.lost = p.received, p.lost
	b.excessLoss = max(b.excessLoss+float64(lost)-lossTolerance*float64(received+lost), 0)
	return o.latest > o.threshold || b.excessLoss > packetSize*min(1+excessPacketsPerLoss*inherentLoss, maxExcessPackets)
}
