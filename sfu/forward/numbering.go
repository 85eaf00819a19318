package forward

import (
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// maxJump is the largest gap in a publisher's sequence numbers that a leg passes on, like
// MAX_DROPOUT in RFC 3550 §A.1. After a gap of 2^15, the subscriber would infer a wrong rollover
// counter (RFC 3711 §3.3.1), and could not decrypt the leg again, even for another track.
const maxJump = 3000

// The initial and the largest number of spans that a leg keeps. maxSpans covers a second of a
// stream in which every other frame is dropped.
const (
	fewSpans = 4
	maxSpans = 64
)

// span is a range of a leg's sequence numbers whose packets come from one layer and are rewritten
// in the same way. A new span starts when the layer, the offset or the stamp changes. Recent spans
// are kept to map the sequence number in a NACK back to the packet in the publisher's history.
type span struct {
	layer *Layer
	id    uint32 // layer.id when the span started; it changes when the layer gets another RTP stream
	ts    uint32 // the leg's timestamp minus the publisher's
	stamp layer.Stamp
	// parameterSets marks a span of one inserted packet. Its ts is that packet's timestamp.
	parameterSets bool
	first         int64 // the leg's first extended sequence number in the span
	offset        int64 // the leg's sequence number minus the publisher's
}

// numbering assigns a leg's sequence numbers. Layer switches and dropped packets leave no gap.
// Packets that were lost on the way from the publisher do leave one, so that they can still be
// forwarded when they are retransmitted.
//
// In its methods, ext is the publisher's extended sequence number.
type numbering struct {
	layer   *Layer // the layer being forwarded, or nil
	id      uint32 // layer.id when forwarding started
	offset  int64  // the leg's sequence number minus the publisher's, for the next in-order packet
	ts      uint32 // the leg's timestamp minus the publisher's
	stamp   layer.Stamp
	seen    int64 // the publisher's highest sequence number that was sent or skipped
	changed bool  // offset or stamp has changed since the last span started
	highest int64 // the leg's highest sequence number so far

	spans []span // a ring, newest at (n-1) % len
	n     int
}

// isForwarding reports whether the current span belongs to the RTP stream that from currently
// receives.
func (n *numbering) isForwarding(from *Layer) bool {
	return n.layer == from && n.layer != nil && n.id == from.id
}

// startLayer starts a span for another layer, whose first packet is ext.
func (n *numbering) startLayer(from *Layer, ext int64, ts uint32, stamp layer.Stamp) {
	n.layer, n.id, n.ts, n.stamp, n.changed = from, from.id, ts, stamp, false
	n.offset = n.highest + 1 - ext
	n.seen = ext - 1
	n.pushSpan(n.highest + 1)
}

// offsetStart returns the leg's first sequence number to which the current offset applies.
func (n *numbering) offsetStart() int64 {
	if n.changed {
		return n.seen + n.offset + 1
	}
	return n.spanFromEnd(0).first
}

// restore continues the numbering of a checkpoint.
func (n *numbering) restore(at *Layer, seen, first, offset int64, ts uint32, stamp layer.Stamp) {
	n.layer, n.id, n.ts, n.stamp, n.offset, n.seen, n.changed = at, at.id, ts, stamp, offset, seen, false
	n.pushSpan(first)
}

// reset ends the current layer. The next packet that is sent must start a new one.
func (n *numbering) reset() { n.layer = nil }

func (n *numbering) pushSpan(first int64) {
	if n.n >= len(n.spans) && len(n.spans) < maxSpans {
		grown := make([]span, max(fewSpans, 2*len(n.spans)))
		copy(grown, n.spans) // the ring has not wrapped yet, so the order is preserved
		n.spans = grown
	}
	n.spans[n.n%len(n.spans)] = span{layer: n.layer, id: n.id, first: first, offset: n.offset, ts: n.ts, stamp: n.stamp}
	if n.n++; n.n >= 2*maxSpans {
		n.n -= maxSpans
	}
}

// isTooFarAhead reports whether ext would leave a gap larger than maxJump.
func (n *numbering) isTooFarAhead(ext int64) bool { return ext+n.offset > n.highest+maxJump }

// assign returns the leg's sequence number and timestamp offset for the packet ext. It returns
// false for a late packet for which no sequence number is reserved.
func (n *numbering) assign(ext int64, stamp layer.Stamp) (number int64, ts uint32, ok bool) {
	if ext <= n.seen {
		return n.findLate(ext)
	}
	if stamp != n.stamp {
		n.stamp, n.changed = stamp, true
	}
	n.startSpanIfChanged(n.seen + 1)
	n.seen = ext
	n.highest = ext + n.offset
	return n.highest, n.ts, true
}

// skip closes the gap that dropping the packet ext would leave. That is impossible for a late
// packet whose sequence number is already reserved. skip then returns that number, and the caller
// must send something with it.
func (n *numbering) skip(ext int64) (number int64, ts uint32, hole bool) {
	if ext <= n.seen {
		return n.findLate(ext)
	}
	if ext > n.seen+1 {
		n.startSpanIfChanged(n.seen + 1)
		n.highest = ext - 1 + n.offset // reserve sequence numbers for the missing packets
	}
	n.seen = ext
	n.offset--
	n.changed = true
	return 0, 0, false
}

// insert returns a sequence number for a packet that the leg generates itself.
func (n *numbering) insert() int64 {
	n.highest++
	n.offset++
	n.changed = true
	return n.highest
}

// insertParameterSets returns a sequence number for H.264 parameter sets that have the leg's
// timestamp ts and directly precede the packet ext. ext must be greater than seen.
func (n *numbering) insertParameterSets(ext int64, ts uint32) int64 {
	if ext > n.seen+1 { // the missing packets get sequence numbers before the parameter sets
		n.startSpanIfChanged(n.seen + 1)
	}
	n.seen, n.highest = ext-1, ext-1+n.offset
	n.pushSpan(n.highest + 1)
	s := n.spanFromEnd(0)
	s.parameterSets, s.ts = true, ts
	return n.insert()
}

// startSpanIfChanged starts a span at the packet ext if the offset or the stamp has changed.
func (n *numbering) startSpanIfChanged(ext int64) {
	if n.changed {
		n.changed = false
		n.pushSpan(ext + n.offset)
	}
}

// findLate returns the sequence number and timestamp offset that were reserved for a late packet.
func (n *numbering) findLate(ext int64) (number int64, ts uint32, ok bool) {
	end := n.highest + 1 // the first sequence number after the span being examined
	if n.changed {
		end = n.seen + n.offset + 1 // the next one to be assigned
	}
	for i := range n.countSpans() {
		s := n.spanFromEnd(i)
		if s.layer != n.layer || s.id != n.id {
			break
		}
		if number = ext + s.offset; number >= s.first {
			return number, s.ts, number < end // beyond the span's end, the packet was skipped
		}
		end = s.first
	}
	return 0, 0, false
}

// findSpan returns the span that contains one of the leg's sequence numbers, or nil.
func (n *numbering) findSpan(number int64) *span {
	if number > n.highest {
		return nil
	}
	for i := range n.countSpans() {
		if s := n.spanFromEnd(i); number >= s.first {
			return s
		}
	}
	return nil
}

// extend converts one of the leg's 16-bit sequence numbers to an extended one.
func (n *numbering) extend(seq uint16) int64 { return rtp.Extend(n.highest, seq) }

func (n *numbering) countSpans() int { return min(n.n, len(n.spans)) }

// spanFromEnd returns a span by its age, where 0 is the newest.
func (n *numbering) spanFromEnd(i int) *span { return &n.spans[(n.n-1-i)%len(n.spans)] }

// releaseEndedLayers drops the references to layers whose RTP stream has ended, so that they can be
// garbage collected.
func (n *numbering) releaseEndedLayers() {
	for i := range n.spans {
		if s := &n.spans[i]; s.layer != nil && s.layer.id != s.id {
			s.layer = nil
		}
	}
}

// releaseForeignLayers drops the references to layers that belong to a router other than r.
func (n *numbering) releaseForeignLayers(r *Router) {
	for i := range n.spans {
		if s := &n.spans[i]; s.layer != nil && s.layer.peer.router != r {
			s.layer = nil
		}
	}
}
