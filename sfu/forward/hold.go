package forward

import (
	"math"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// maxHold is the longest that the first packets of a paced frame wait for its last one.
	maxHold = 20 * time.Millisecond
	// holdPenalty is how much later a frame may be complete at a subscriber because it left as a burst.
	holdPenalty = time.Millisecond
	// usefulHold is three full packets. A batch of four has most of the gain, so a subscriber that
	// accepts less does not shorten the batches of the others.
	usefulHold = 3600
)

// frameHold decides when the pending packets of a layer are forwarded.
//
// Publishers pace a frame's packets, but a decoder needs all of them. Held until the last one, they
// leave as one GSO batch, and each subscriber's state is read once. A leg whose link would take too
// long for that burst is "immediate", and gets the packets as they arrive. Legs are classified
// whenever a layer is released, so that holding a packet reads no subscriber's state.
type frameHold struct {
	due     mono.Time // when the plan is to be made again; 0: in the next flush
	listed  bool      // the layer is in one of the fan's lists
	urgent  bool      // nothing may wait
	closed  bool      // the pending packets are not just the start of one delta frame
	partial bool      // the current flush is for the immediate legs only

	heldSince mono.Time // arrival of the first pending packet
	since     mono.Time // arrival of the first packet that no leg has had
	bytes     int       // of the pending packets
	heldBytes int       // of those that have been held
	budget    int       // the most bytes that all legs accept, except the immediate ones
	need      int       // the budget below which a leg becomes immediate in this release
	immediate int       // number of immediate legs
	sent      int       // number of pending packets that they have had
	sentBytes int

	lastAt  mono.Time
	lastExt int64
	gap     time.Duration // between the packets of a frame, smoothed
	lastTS  uint32
}

// addPacket notes a packet that becomes pending. late says that it is a retransmission.
func (h *frameHold) addPacket(p *packet, late bool, now mono.Time) {
	sameFrame := p.h.Timestamp == h.lastTS && h.lastAt != 0
	if sameFrame {
		h.gap += (now.Sub(h.lastAt) - h.gap) / 8
	}
	if h.bytes == 0 {
		h.heldSince, h.urgent, h.closed = now, false, false
	}
	if h.bytes == h.sentBytes {
		h.since = now
	}
	// A key frame brings legs that are not classified yet. The end of a spatial layer completes the frame
	// for some legs, and a reordered packet may do so for all.
	h.closed = h.closed || p.h.Marker || p.info.End || p.info.Key || p.ext != h.lastExt+1 || h.bytes > 0 && !sameFrame
	h.urgent, h.due = h.urgent || late, 0
	h.bytes += len(p.buf.Bytes())
	h.lastAt, h.lastExt, h.lastTS = now, p.ext, p.h.Timestamp
}

// planFlush says whether packets of l are forwarded now, and when those that stay pending are due.
// The time is zero if none stay.
func (h *frameHold) planFlush(l *Layer, now mono.Time) (forward bool, due mono.Time) {
	h.partial = false
	if l.track.kind != rtp.KindVideo || len(l.pending) == 0 {
		return true, 0
	}
	last := &l.pending[len(l.pending)-1]
	due = h.heldSince.Add(maxHold)
	holds := !h.urgent && !h.closed && h.bytes <= h.budget && now < due
	if holds {
		h.heldBytes = h.bytes
	}
	switch {
	case holds && (h.immediate == 0 || h.sent == len(l.pending)):
		return false, due
	case !h.urgent && !last.h.Marker && h.gap <= quantum/2 && now < h.since.Add(quantum): // the frame arrives as a burst
		return false, h.since.Add(quantum)
	case holds:
		h.partial = true
		return true, due
	}
	h.need = h.bytes
	if last.h.Marker {
		h.need -= len(last.buf.Bytes())
	}
	h.need, h.budget, h.immediate = min(max(h.need, 1), usefulHold), math.MaxInt, 0
	return true, 0
}

// assignPackets returns the pending video packets of l that the leg gets in this flush, and how many of
// their bytes need the pacer's credit. Held packets do not: they would have left by now.
func (h *frameHold) assignPackets(l *Layer, leg *Leg) (packets []packet, bytes int) {
	packets, bytes = l.pending, h.bytes-h.heldBytes
	if leg.immediate[l.index] {
		packets, bytes = packets[h.sent:], h.bytes-h.sentBytes
	} else if h.heldBytes > 0 {
		l.peer.router.Counters.FramesHeld++
	}
	if h.partial {
		return packets, bytes
	}
	o := &leg.peer.out
	immediate := o.holdBudget < h.need || o.pace.paused || o.pace.hasQueued()
	if leg.immediate[l.index] = immediate; immediate {
		h.immediate++
	} else {
		h.budget = min(h.budget, o.holdBudget)
	}
	return packets, bytes
}

// reset notes that no packet is pending.
func (h *frameHold) reset() { h.bytes, h.heldBytes, h.sent, h.sentBytes = 0, 0, 0, 0 }

// updateHoldBudget sets how many bytes of a frame may be held for the subscriber. On a lossy link none
// may, because the first packets' retransmissions would be later too.
func (o *sender) updateHoldBudget(now mono.Time) {
	bytes, known := o.est.EstimateBurst(holdPenalty)
	if !known {
		bytes = usefulHold // the next bursts measure the link
	}
	o.holdBudget = min(bytes, int(o.pace.rate.BytesIn(pacerBurst)))
	if o.overflowedRecently(now) || o.est.Loss() > 0 {
		o.holdBudget = 0
	}
}
