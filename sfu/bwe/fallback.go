package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// maxIncreaseLoss is the loss fraction in a receiver report below which the target may grow (GCC §6).
	maxIncreaseLoss = 0.02
	// minReportInterval is the least time between two receiver reports that count.
	minReportInterval = 500 * time.Millisecond
	// reportLag is how long after a decrease receiver reports still include the loss from before it.
	reportLag = 1500 * time.Millisecond
	// reportHoldTime is how long the target does not grow after a decrease. Reports do not show the capacity.
	reportHoldTime = 10 * time.Second
)

// fallbackState is for REMB and receiver reports, which set the target if there is no per-packet feedback.
type fallbackState struct {
	remb                          Bitrate // 0 if there was none
	rembAt, reportAt, decreasedAt mono.Time
}

func (f *fallbackState) mayIncrease(now mono.Time) bool {
	return f.decreasedAt == 0 || now.Sub(f.decreasedAt) > reportHoldTime
}

// REMB takes the receiver's own estimate. It bounds the target, and is the target without per-packet feedback.
func (e *Estimator) REMB(rate Bitrate, now mono.Time) {
	f := &e.fallback
	f.remb, f.rembAt = max(rate, e.cfg.Min), now
	e.advance(now)
	if f.remb < e.rate.target || f.mayIncrease(now) && !e.timing.isLive(now) && e.sent.measure(e.now, sentWindow) > 0 {
		e.rate.set(f.remb)
	}
}

// ReceiverReport takes the fraction of packets lost, in 1/256 (RFC 3550 §6.4.1). It is ignored while there is
// per-packet feedback. The result says whether the report shows that more is sent than the path carries.
func (e *Estimator) ReceiverReport(fractionLost uint8, now mono.Time) (overloaded bool) {
	f, target := &e.fallback, e.rate.target
	elapsed := min(now.Sub(f.reportAt), 5*time.Second)
	if e.advance(now); e.timing.isLive(now) || f.reportAt != 0 && elapsed < minReportInterval {
		return false
	}
	if f.reportAt == 0 {
		elapsed = 0
	}
	f.reportAt = now
	loss, sent := float64(fractionLost)/256, e.sent.measure(e.now, sentWindow)
	if overloaded = loss > minLimitLoss; overloaded && (f.decreasedAt == 0 || now.Sub(f.decreasedAt) >= reportLag) {
		if f.decreasedAt == 0 {
			target = max(target, sent) // the sender has not been following the target so far
		}
		if f.decreasedAt = now; loss < maxInherentLoss {
			loss /= 2 // as in GCC §6, because some of it may be random
		}
		e.rate.set(target.Scale(1 - loss))
	} else if loss < maxIncreaseLoss && f.mayIncrease(now) && target < max(1.25*sent, e.probe.wanted) {
		e.rate.set(target.Scale(1 + increasePerSecond*elapsed.Seconds()))
	}
	return overloaded
}
