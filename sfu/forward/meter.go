package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
)

// Parts of a stream that are measured apart: spatial layers, and temporal layers of each.
const (
	maxSpatial  = 3
	maxTemporal = 4
)

// meterWindow is the time a rate is taken over; the first one comes sooner, since nobody can be given a layer of which nothing is
// known.
const (
	meterWindow = 500 * time.Millisecond
	meterFirst  = 150 * time.Millisecond

	// A shared screen comes as a slide at a time. What it takes of a link is its mean over so long.
	meterSlides = 5 * time.Second
)

// meter measures a stream by its layers.
type meter struct {
	since mono.Time
	known bool
	bytes [maxSpatial][maxTemporal]uint32
	rate  [maxSpatial][maxTemporal]uint32 // of that layer alone, in bit/s as checkpoints store it
	mean  [maxSpatial][maxTemporal]uint32 // the same over meterSlides
}

// add counts a packet of so many bytes on the wire.
func (m *meter) add(spatial, temporal uint8, size int, now mono.Time) {
	if m.since == 0 {
		m.since = now
	}
	m.roll(now)
	m.bytes[min(spatial, maxSpatial-1)][min(temporal, maxTemporal-1)] += uint32(size)
}

// roll closes a window that is over.
func (m *meter) roll(now mono.Time) {
	gap := now.Sub(m.since)
	if m.since == 0 || gap < meterWindow && (m.known || gap < meterFirst) {
		return
	}
	for s := range m.bytes {
		for t := range m.bytes[s] {
			got := uint32(min(bwe.RateOf(m.bytes[s][t], gap), 1<<32-1))
			weight := min(gap, meterSlides)
			m.mean[s][t] = uint32((uint64(m.mean[s][t])*uint64(meterSlides-weight) + uint64(got)*uint64(weight)) / uint64(meterSlides))
			if m.known && gap < 4*meterWindow {
				got = (got + m.rate[s][t]) / 2 // a key frame makes one window heavy
			}
			m.rate[s][t], m.bytes[s][t] = got, 0
		}
	}
	m.known, m.since = true, now
}

// upTo is the rate of the stream with its spatial layers up to s and its temporal layers up to t.
func (m *meter) upTo(s, t uint8) bwe.Bitrate { return upTo(&m.rate, s, t) }

// total returns the bitrate of the whole stream.
func (m *meter) total() bwe.Bitrate { return m.upTo(maxSpatial-1, maxTemporal-1) }

// screenRate is upTo for a stream that comes in bursts.
func (m *meter) screenRate(s, t uint8) bwe.Bitrate { return upTo(&m.mean, s, t) }

func upTo(rates *[maxSpatial][maxTemporal]uint32, s, t uint8) (sum bwe.Bitrate) {
	for i := range min(int(s)+1, maxSpatial) {
		for j := range min(int(t)+1, maxTemporal) {
			sum += bwe.Bitrate(rates[i][j])
		}
	}
	return sum
}

// reset forgets everything: another stream begins.
func (m *meter) reset() { *m = meter{} }
