package sfu

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/quality"
)

// EndpointQuality summarizes the last quality measurement of an endpoint's tracks.
type EndpointQuality struct {
	Score                          float64 // the lowest, from 1 (bad) to 5; 0: none was measured
	Jitter                         time.Duration
	UplinkLoss, DownlinkLoss       float64 // the highest fraction, after retransmission
	UplinkBitrate, DownlinkBitrate int64   // bits per second
	Path                           PathQuality
}

// measurement is the last interval of one track.
type measurement struct {
	at      mono.Time
	bytes   uint32 // a running count, which wraps
	bitrate int64
	score   float64 // 0: the interval had no sample
	loss    float64
	jitter  time.Duration
	limited bool // the resolution is lower than wanted

	expected, received uint64 // packets of a publication, without retransmissions
}

// startInterval computes the bitrate since the previous call and discards the previous sample.
func (m *measurement) startInterval(now mono.Time, bytes uint32) {
	next := measurement{at: now, bytes: bytes}
	if sent := int32(bytes - m.bytes); sent > 0 && now > m.at { // a count restarts when a stream is replaced
		next.bitrate = int64(float64(sent) * 8 / now.Sub(m.at).Seconds())
	}
	*m = next
}

func (m *measurement) setSample(s quality.Sample, score float64) {
	m.score, m.loss, m.jitter, m.limited = score, min(1, max(0, s.Loss)), s.Jitter, s.Halvings > 0
}

// summarizeQuality runs on the endpoint's shard, with the conference's lock held.
func summarizeQuality(e *endpoint) (q EndpointQuality) {
	add := func(m measurement, loss *float64, bitrate *int64) {
		*loss, *bitrate, q.Jitter = max(*loss, m.loss), *bitrate+m.bitrate, max(q.Jitter, m.jitter)
		if m.score > 0 && (q.Score == 0 || m.score < q.Score) {
			q.Score = m.score
		}
	}
	if e.transport.state != StateConnected { // it is not measured
		return q
	}
	q.Path.measure(e)
	for _, p := range e.publications {
		if p.quality != nil {
			add(p.quality.latest, &q.UplinkLoss, &q.UplinkBitrate)
		}
	}
	for _, s := range e.slots {
		if s.quality != nil {
			add(s.quality.latest, &q.DownlinkLoss, &q.DownlinkBitrate)
		}
	}
	return q
}
