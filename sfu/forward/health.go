package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// LegHealth are the figures by which it is judged how a leg fares. Counts are from the leg's beginning.
type LegHealth struct {
	Due         bool          // something is to be sent: what it shows comes in, and is seen
	Packets     uint32        // sent
	Resent      uint32        // and sent once more because they were asked for
	Lost        int32         // as the receiver reports it, which does not know of what was sent again
	Fraction    uint8         // of 256 packets, how many were lost between its last two reports
	KeyRequests uint32        // of the receiver: its picture stands still
	RoundTrip   time.Duration // 0: not known
	Jitter      time.Duration
	Sent        uint32 // pixels of the picture that is sent
	Useful      uint32 // and of the one that should be: the smallest that comes in and is as large as it is shown
	Slower      uint8  // temporal layers that are left out

	// PathLoss is the fraction of all packets to the peer that congestion feedback reported lost in the
	// last second. Unlike Lost, it excludes packets that never reached this node.
	PathLoss float64
	// ScreenDelay is how long the oldest packet of a shared screen has waited for the link.
	ScreenDelay time.Duration
}

// Health returns the figures of the leg.
func (l *Leg) Health(now mono.Time) LegHealth {
	h := LegHealth{
		Packets: l.rewriter.packets, Resent: l.retransmissions, Lost: l.lost, Fraction: l.fractionLost, KeyRequests: l.keyRequests, RoundTrip: l.peer.RoundTrip(),
	}
	if est := l.peer.out.est; est != nil {
		h.PathLoss = est.Loss()
	}
	if l.rewriter.clockRate > 0 {
		h.Jitter = measureTicks(int64(l.jitter), l.rewriter.clockRate)
	}
	t := l.track
	if t == nil || t.muted || !l.Usable() || !l.peer.ready() || t.best(now) == nil {
		return h
	}
	if l.kind == rtp.KindAudio {
		h.Due = true
		return h
	}
	if l.selection.view.Pixels == 0 {
		return h
	}
	h.Due = true
	if queue := &l.peer.out.pace.screens; l.queue.isScreen && l.queue.packets > 0 {
		h.ScreenDelay = now.Sub(queue.queue[queue.head].at)
	}
	current := l.selection.Current()
	for i, y := range t.layers {
		if !y.live(now) {
			continue
		}
		have := y.parser.Layers()
		spatial, temporal := max(have.Spatial, 1), max(have.Temporal, 1)
		for s := range spatial {
			size := t.pixelsOf(i) >> (2 * (spatial - 1 - s))
			if 10*uint64(h.Useful) < 7*uint64(l.selection.view.Pixels) {
				h.Useful = size
			}
			if int(current.Stream) == i && current.Spatial == s {
				h.Sent, h.Slower = size, temporal-1-min(current.Temporal, temporal-1)
			}
		}
	}
	return h
}

// TrackHealth are the figures by which it is judged how a publication comes in. Counts are from the beginning of the streams that come
// now: they may fall when streams change.
type TrackHealth struct {
	Expected, Received uint64        // packets, retransmissions left out
	GaveUp             uint64        // of pictures: those that were asked for and never came
	RoundTrip          time.Duration // 0: not known
	Jitter             time.Duration
	Live               int // layers up to the highest that comes
	Wanted             int // that are of use, as far as they ever came
}

// Health returns the figures of the track. It is for the shard of its publisher.
func (t *Track) Health(now mono.Time) TrackHealth {
	h := TrackHealth{RoundTrip: t.peer.RoundTrip(), Wanted: min(t.demand+1, t.sizes)}
	for i, l := range t.layers {
		if l.nack != nil {
			h.GaveUp += l.nack.GaveUp
		}
		if !l.bound || !l.reception.Started {
			continue
		}
		h.Expected += uint64(l.reception.Highest - l.reception.Base + 1)
		h.Received += l.reception.Packets
		if l.live(now) {
			h.Live = i + 1
			h.Jitter = max(h.Jitter, measureTicks(int64(l.reception.Jitter()), max(int64(t.codec.ClockRate()), 1)))
		}
	}
	return h
}
