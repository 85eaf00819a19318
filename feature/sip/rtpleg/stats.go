package rtpleg

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// Stats returns the call's statistics. It may be called after Close.
func (l *Leg) Stats() Stats {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &l.receiver
	s := Stats{
		Local: l.bound, Remote: l.rtp.destination, SRTPProfile: l.srtpProfile,
		PacketsSent: l.sender.total, PacketsReceived: r.total, PacketsLost: r.lostBefore + r.stream.countLost(), PacketsRejected: l.rejected,
		RemotePacketsLost: l.reporter.remoteLost, Jitter: r.stream.jitter, RoundTrip: l.reporter.roundTrip,
	}
	if a := l.negotiator.current; a != nil {
		s.Codec = a.audio.codec
		if a.usesSDES() {
			s.KeyExchange = "sdes"
		} else if a.usesDTLS() {
			s.KeyExchange = "dtls"
		}
	}
	for _, b := range r.buffers {
		counts := b.Stats()
		s.PacketsLate += counts.Late + counts.Discarded
		s.PacketsRejected += counts.Invalid
	}
	if r.buffer != nil {
		s.BufferDelay = r.buffer.Delay()
		loss := float64(s.PacketsLost+s.PacketsLate) / float64(s.PacketsReceived+s.PacketsLost)
		s.MOS = estimateMOS(loss, s.RoundTrip/2+s.BufferDelay+codec.FrameDuration)
	}
	return s
}

// estimateMOS applies the E-model (ITU-T G.107) with its default values, a linear approximation of
// the delay impairment, and the loss robustness of G.711 with concealment, whatever the codec.
func estimateMOS(lossRatio float64, delay time.Duration) float64 {
	const baseRating, lossRobustness = 93.2, 25.1
	ms, percent := delay.Seconds()*1000, 100*lossRatio
	rating := max(0, baseRating-0.024*ms-0.11*max(0, ms-177.3)-95*percent/(percent+lossRobustness))
	mos := 1 + 0.035*rating + 7e-6*rating*(rating-60)*(100-rating)
	return math.Round(100*max(1, mos)) / 100
}
