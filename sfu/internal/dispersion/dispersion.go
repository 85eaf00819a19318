// Package dispersion measures how fast a path delivers a burst, from the spacing with which packets
// arrive that were sent together (packet-pair dispersion).
//
// A bandwidth estimate cannot tell this, because it rises only as far as the media needs.
package dispersion

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// A smaller packet takes too little time on the link to be measured.
	minSize = 400
	// maxGap limits the effect of a receiver that pauses in the middle of a burst.
	maxGap = 4 * time.Millisecond
	// window is the number of recent packets that the result covers. Feedback has a resolution of 250 µs
	// or 1 ms, so only an average is meaningful.
	window = 32

	// A slow result expires after this multiple of the mean gap, but not before minLifetime: a
	// sender that avoids bursts would otherwise never learn that the path has improved.
	lifetimeGaps = 15_000
	minLifetime  = 2 * time.Second

	maxBytes = 64 << 10
)

// Meter measures one path. The zero value is ready to use.
type Meter struct {
	sequence             int64
	sent, arrival        mono.Time // of the previous packet
	expiresAt            mono.Time
	gaps, bytes, samples float32 // decaying sums
}

// AddPacket takes a packet's transport-wide sequence number, its send time on the sender's clock and
// its arrival time on the receiver's.
func (m *Meter) AddPacket(sequence int64, sent, arrival mono.Time, size int) {
	if sequence == m.sequence+1 && sent == m.sent && size >= minSize {
		keep := float32(1 - 1.0/window)
		if sent >= m.expiresAt {
			keep = 0
		}
		m.gaps = keep*m.gaps + float32(min(arrival.Sub(m.arrival).Abs(), maxGap))
		m.bytes, m.samples = keep*m.bytes+float32(size), keep*m.samples+1
		m.expiresAt = sent.Add(max(minLifetime, time.Duration(lifetimeGaps*m.gaps/m.samples)))
	}
	m.sequence, m.sent, m.arrival = sequence, sent, arrival
}

// EstimateBytes returns the size of a burst that the path delivers within d, at most 64 KiB. It
// returns false if no burst was measured recently.
func (m *Meter) EstimateBytes(d time.Duration) (bytes int, known bool) {
	if m.sent >= m.expiresAt {
		return 0, false
	}
	return int(min(float32(d)*m.bytes/max(m.gaps, float32(time.Microsecond)), maxBytes)), true
}
