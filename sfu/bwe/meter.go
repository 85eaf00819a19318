package bwe

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	rateSlots    = 20
	rateSlotTime = 25 * time.Millisecond
	// GCC §5.5 measures the received bitrate over 0.5 to 1 s. A decrease uses shortWindow, to react sooner.
	sentWindow  = 475 * time.Millisecond
	ackedWindow = 450 * time.Millisecond
	shortWindow = 300 * time.Millisecond
	// minWindow keeps the first few packets from showing a high bitrate.
	minWindow = 100 * time.Millisecond

	lossSlots    = 8
	lossSlotTime = 128 * time.Millisecond
	// minLossPackets is the least number of packets from which a loss fraction is computed.
	minLossPackets = 20
	// minRTT is the lowest RTT that the controllers assume (libwebrtc, aimd_rate_control.cc).
	minRTT = 10 * time.Millisecond
)

type rateMeter struct {
	bytes       [rateSlots]uint32
	first, head int64 // numbers of the first slot ever and of the newest
	used        bool
}

func (m *rateMeter) add(at mono.Time, size int) {
	n := int64(at.SinceOrigin() / rateSlotTime)
	if !m.used || n > m.head+10*rateSlots || n < m.head-10*rateSlots {
		*m = rateMeter{head: n, first: n, used: true}
	}
	for m.head < n {
		m.head++
		m.bytes[uint64(m.head)%rateSlots] = 0
	}
	if n > m.head-rateSlots {
		m.bytes[uint64(n)%rateSlots] += uint32(size)
	}
}

// measure returns the bitrate in the slot that contains at, and in the window before that slot.
func (m *rateMeter) measure(at mono.Time, window time.Duration) Bitrate {
	elapsed := at.SinceOrigin()
	n, bytes := int64(elapsed/rateSlotTime), int64(0)
	for i := max(n-int64(window/rateSlotTime), m.head-rateSlots+1); i <= min(n, m.head); i++ {
		bytes += int64(m.bytes[uint64(i)%rateSlots])
	}
	span := window + elapsed%rateSlotTime
	if age := elapsed - time.Duration(m.first)*rateSlotTime; age < span {
		span = max(age, minWindow)
	}
	return RateOf(bytes, span)
}

// lossMeter counts the packets that feedback has reported as received or lost in the last second.
type lossMeter struct {
	received, lost [lossSlots]uint16
	head           int64     // number of the newest slot
	lastAt         mono.Time // when the last loss was reported to which the rate controller has not responded
}

// advance empties the slots that have expired, and returns the current one.
func (m *lossMeter) advance(now mono.Time) uint64 {
	n := int64(now.SinceOrigin() / lossSlotTime)
	for m.head = max(m.head, n-lossSlots); m.head < n; {
		m.head++
		m.received[m.head%lossSlots], m.lost[m.head%lossSlots] = 0, 0
	}
	return uint64(m.head) % lossSlots
}

// addReceived counts a packet. If it was reported as lost before, it was only reordered.
func (m *lossMeter) addReceived(wasLost bool, now mono.Time) {
	i := m.advance(now)
	m.received[i] = min(m.received[i], math.MaxUint16-1) + 1
	for i := 0; wasLost && i < lossSlots; i++ {
		if m.lost[i] > 0 {
			m.lost[i]--
			return
		}
	}
}

// addLost counts a packet. isNew means that it was sent after the rate controller's last response to loss.
func (m *lossMeter) addLost(isNew bool, now mono.Time) {
	i := m.advance(now)
	if m.lost[i] = min(m.lost[i], math.MaxUint16-1) + 1; isNew {
		m.lastAt = now
	}
}

// measure returns the fraction of packets lost, or 0 if there were too few packets.
func (m *lossMeter) measure(now mono.Time) float64 {
	m.advance(now)
	total, lost := 0, 0
	for i := range lossSlots {
		total, lost = total+int(m.received[i])+int(m.lost[i]), lost+int(m.lost[i])
	}
	if total < minLossPackets {
		return 0
	}
	return float64(lost) / float64(total)
}

type feedbackTiming struct {
	rtt      time.Duration // without queuing; 0 if unknown
	interval time.Duration // smoothed time between feedback packets
	count    uint64        // feedback packets so far
	lastAt   mono.Time
}

// addFeedback takes the age of the newest packet that a feedback packet acknowledges. The RTT follows a
// lower age at once, and a higher one so slowly that a queue hardly changes it: by 1/512 of the difference.
func (t *feedbackTiming) addFeedback(age time.Duration, now mono.Time) {
	if t.rtt == 0 || age < t.rtt {
		t.rtt = age
	} else {
		t.rtt += min((age-t.rtt)/512, 250*time.Microsecond) // at most 5 ms a second with feedback every 50 ms, however deep the queue (TestTwoCalls)
	}
	if t.count == 0 {
		t.interval = 100 * time.Millisecond
	} else { // libwebrtc sends feedback at least every 250 ms, so after a longer time it was lost or nothing was sent
		t.interval += (min(now.Sub(t.lastAt), 250*time.Millisecond) - t.interval) / 8
	}
	t.count++
	t.lastAt = now
}

// responseTime returns how long it takes until feedback shows the effect of a change.
func (t feedbackTiming) responseTime() time.Duration { return max(t.rtt, minRTT) + t.interval }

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
