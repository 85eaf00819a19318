package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/rtcp"
)

// A path that loses overloadFraction/256 of the audio behind a queue of overloadDelay has no room for RED.
const (
	overloadFraction = 26
	overloadDelay    = 200 * time.Millisecond
	overloadRate     = 150 * bwe.Kbps // an estimate above this shows room
)

// redundancyBrake suspends RED where it would cause the loss that it answers. It uses receiver reports,
// because a peer that receives only audio has no bandwidth estimator.
type redundancyBrake struct {
	minRTT time.Duration
	until  mono.Time
}

// checkOverload takes the report block of an audio leg, and reports whether RED is suspended.
func (brake *redundancyBrake) checkOverload(l *Leg, b rtcp.ReportBlock, now mono.Time) bool {
	p := l.peer
	// Behind a long queue, a block seldom refers to the latest sender report.
	rtt := p.sess.Arrived().Sub(l.srAt) + measureTicks(int64(l.srMid-b.LastSR)-int64(b.DelaySinceLastSR), compactNTPRate)
	if b.LastSR == 0 || rtt <= 0 || rtt >= 10*time.Second {
		return now < brake.until
	}
	if brake.minRTT == 0 || rtt < brake.minRTT {
		brake.minRTT = rtt
	}
	if rtt > brake.minRTT+overloadDelay && b.FractionLost >= overloadFraction && p.Estimate() < overloadRate {
		if now < l.lossyUntil {
			brake.until = now.Add(redPatience)
		} else if now < brake.until && now > brake.until.Add(-redPatience/2) { // the delay has outlasted RED, so it has another cause
			*brake = redundancyBrake{minRTT: rtt}
		}
	}
	return now < brake.until
}
