package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// pauseMargin is by how many microseconds the packets behind a pause may be later than the first, while
// the receiver reads them.
const pauseMargin = 5000

// holdReview undoes a hold that one short pause of either host has caused. At first such a pause looks like
// a collapse of the path, and it is too short for stallDetector. But behind a bottleneck each packet waits
// longer than the last, whereas those behind a pause arrive together.
type holdReview struct {
	before   float64       // the target; 0: the hold was justified
	queue    time.Duration // of the packet that caused the hold, in microseconds
	followed int           // bytes that were sent before the hold, and have arrived since
}

func (r *holdReview) addPacket(queue time.Duration, size int, sentBeforeHold bool) {
	if queue > r.queue+pauseMargin {
		r.before = 0
	}
	if sentBeforeHold {
		r.followed += size
	}
}

// refuteHold reports whether it has ended the hold and restored the target.
func (r *holdReview) refuteHold(e *Estimator, now mono.Time) bool {
	if now.Sub(e.ctl.heldAt) > heldProof+e.rtt {
		r.before = 0
	}
	if r.before == 0 || r.followed < packetSize || r.queue > moment || e.loss.ratio(now) > 0 {
		return false
	}
	e.set(max(e.target, r.before))
	e.forgetQueue(now)
	r.before, e.probe.nextAt = 0, min(e.probe.nextAt, now.Add(probeSoon))
	return true
}
