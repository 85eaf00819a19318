package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// The clock rates of arrival times in feedback, in Hz.
const (
	twccClockRate = 4000    // draft-holmer-rmcat-transport-wide-cc-extensions-01 §3.1.5
	ccfbClockRate = 1 << 16 // RFC 8888 §3.1
)

// packetResult is a packet that has arrived. The arrival time is on the receiver's clock.
type packetResult struct {
	sent, arrival mono.Time
	size          int // bytes
}

// delay returns the one-way delay plus the offset between the two clocks, which is unknown but constant.
func (p packetResult) delay() time.Duration { return p.arrival.Sub(p.sent) }

// receiverClock unwraps the 32-bit arrival times in feedback.
type receiverClock struct {
	latest mono.Time
	ticks  int64 // latest, in the unit of the feedback
	known  bool
}

func (c *receiverClock) unwrap(ticks uint32, clockRate int64) mono.Time {
	if !c.known {
		c.known, c.ticks = true, int64(ticks)
	}
	unwrapped := c.ticks + int64(int32(ticks-uint32(c.ticks)))
	at := mono.Time(0).Add(time.Duration(unwrapped*1e6/clockRate) * time.Microsecond)
	c.ticks, c.latest = max(c.ticks, unwrapped), max(c.latest, at)
	return at
}

// feedbackTiming measures how soon and how often feedback arrives.
type feedbackTiming struct {
	rtt      time.Duration // without queuing; 0 if unknown
	interval time.Duration // smoothed time between feedback packets
	count    uint64        // feedback packets so far
	lastAt   mono.Time
}

// addFeedback takes the age of the newest packet that a feedback packet acknowledges. The RTT follows a
// lower age at once, and a higher one so slowly that a queue hardly changes it.
func (t *feedbackTiming) addFeedback(age time.Duration, now mono.Time) {
	if t.rtt == 0 || age < t.rtt {
		t.rtt = age
	} else {
		t.rtt += min((age-t.rtt)/512, 250*time.Microsecond)
	}
	if t.count == 0 {
		t.interval = 100 * time.Millisecond
	} else { // libwebrtc sends feedback at least every 250 ms, so a longer gap is a loss or silence
		t.interval += (min(now.Sub(t.lastAt), 250*time.Millisecond) - t.interval) / 8
	}
	t.count++
	t.lastAt = now
}

// responseTime returns how long it takes until feedback shows the effect of a change.
func (t feedbackTiming) responseTime() time.Duration { return max(t.rtt, minRTT) + t.interval }

// minRTT is the lowest RTT that the controllers assume (libwebrtc, aimd_rate_control.cc).
const minRTT = 10 * time.Millisecond

// recordLifetime returns how long feedback on a packet can be expected, even behind a full queue.
func (t feedbackTiming) recordLifetime() time.Duration {
	return 3*t.rtt + 2*t.interval + 500*time.Millisecond
}

// isLive reports whether the receiver sends per-packet feedback.
func (t feedbackTiming) isLive(now mono.Time) bool {
	return t.count > 0 && now.Sub(t.lastAt) < feedbackLifetime
}

// smoothedDelay is an exponential moving average of durations.
type smoothedDelay float64

// add gives a sample the weight 1/n.
func (s *smoothedDelay) add(sample time.Duration, n smoothedDelay) {
	*s += (smoothedDelay(sample) - *s) / n
}

func (s smoothedDelay) times(factor smoothedDelay) time.Duration { return time.Duration(factor * s) }
