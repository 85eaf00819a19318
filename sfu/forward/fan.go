package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/internal/system/prefetch"
)

// fan schedules the pending packets of all layers for their legs.
type fan struct {
	video, audio []*Layer  // with pending packets
	heldTo       mono.Time // when the first held packet is due; math.MaxInt64: there is none
	refused      uint64    // datagrams that did not fit into the send buffer, so far
	fullTo       mono.Time // until when that buffer counts as full

	ready     []*Layer // forwarded in this flush
	turns     []turn
	receivers []*Peer // with turns
}

// turn is what one leg is to be sent of one layer. Those of a peer are chained.
type turn struct {
	leg  *Leg
	from *Layer
	next int32 // the peer's next one, counted from 1; 0: this is the last
}

// turns are a peer's first and last one, counted from 1; 0: it has none.
type turns struct{ first, last int32 }

// Flush forwards the pending packets, subscriber by subscriber, so that those for one address leave as one GSO batch. The packets of a
// video frame may wait for its last one. Audio never waits. It follows the video, because only the last datagram of a batch may be short,
// unless the send buffer was full recently: the last datagrams are the ones that are dropped.
func (r *Router) Flush(now mono.Time) {
	f := &r.fan
	f.heldTo = mono.Never
	if now < f.fullTo {
		f.audio = f.gather(f.audio, now)
		f.out(now)
	}
	f.video = f.gather(f.video, now)
	f.audio = f.gather(f.audio, now)
	f.out(now)
}

// releaseHeld forwards all pending packets, also those of incomplete frames.
func (r *Router) releaseHeld(now mono.Time) {
	for _, l := range r.fan.video {
		l.hold.urgent = true
	}
	r.Flush(now)
}

// Refused says how many datagrams have found no room on the way out so far.
func (r *Router) Refused(n uint64, now mono.Time) {
	if f := &r.fan; n != f.refused {
		f.refused, f.fullTo = n, now.Add(time.Second)
	}
}

// addTurns gives a turn to each leg that has a use for the packets of l.
func (f *fan) addTurns(l *Layer, now mono.Time) {
	t := l.track
	for _, leg := range t.legs {
		prefetch.Object(&leg.peer)
	}
	for _, leg := range t.legs {
		if l.hold.partial && !leg.immediate[l.index] {
			continue
		}
		if len(t.layers) > 1 && l.isUnusedBy(leg, now) {
			continue
		}
		prefetch.Object(&leg.peer.turns)
		f.turns = append(f.turns, turn{leg: leg, from: l})
	}
}

// isUnusedBy reports whether the leg is sending another simulcast layer, and stays with it.
func (l *Layer) isUnusedBy(leg *Leg, now mono.Time) bool {
	at := leg.rewriter.seq.layer
	return at != nil && at != l && !leg.selection.needsAllocation && leg.queue.packets == 0 && int(leg.selection.Target().Stream) == at.index && at.live(now)
}

// chainTurns groups the turns by peer.
func (f *fan) chainTurns() {
	for i := range int32(len(f.turns)) {
		p := f.turns[i].leg.peer
		if p.turns.first == 0 {
			p.turns.first = i + 1
			f.receivers = append(f.receivers, p)
		} else {
			f.turns[p.turns.last-1].next = i + 1
		}
		p.turns.last = i + 1
	}
}

// out forwards what is ready.
func (f *fan) out(now mono.Time) {
	if len(f.ready) == 0 {
		return
	}
	for _, l := range f.ready {
		f.addTurns(l, now)
	}
	f.chainTurns()
	for n := -prefetchStages; n < 0; n++ {
		f.prefetchAhead(n)
	}
	for n, p := range f.receivers {
		f.prefetchAhead(n)
		for i := p.turns.first; i != 0; {
			t := &f.turns[i-1]
			t.leg.forwardPending(t.from, now)
			i = t.next
		}
		p.turns = turns{}
	}
	for _, l := range f.ready {
		if h := &l.hold; h.partial {
			h.sent, h.sentBytes = len(l.pending), h.bytes
			continue
		}
		if x := l.track.tap; x != nil {
			x.take(l, l.pending, now)
		}
		l.drop()
	}
	// What is left behind the ends would keep the memory of sessions after they are gone.
	clear(f.ready)
	clear(f.turns)
	clear(f.receivers)
	f.ready, f.turns, f.receivers = f.ready[:0], f.turns[:0], f.receivers[:0]
}

// gather adds the layers that are due to f.ready, and returns those that keep packets.
func (f *fan) gather(layers []*Layer, now mono.Time) []*Layer {
	kept := layers[:0]
	for _, l := range layers {
		h := &l.hold
		if h.due <= now || h.urgent {
			if l.nack != nil {
				l.askMissing(now)
			}
			var forward bool
			if forward, h.due = h.planFlush(l, now); forward {
				l.prepare()
				f.ready = append(f.ready, l)
			}
		}
		if h.listed = h.due != 0; h.listed {
			f.heldTo = min(f.heldTo, h.due)
			kept = append(kept, l)
		}
	}
	clear(layers[len(kept):]) // see out
	return kept
}

// prepare does the work on the pending packets that all legs share.
func (l *Layer) prepare() {
	if l.track.kind != rtp.KindVideo {
		return
	}
	packets, counters := l.pending, &l.peer.router.Counters
	if l.hold.partial {
		packets = packets[l.hold.sent:]
	}
	if !l.track.passThrough {
		counters.Evened += even(packets)
	}
	for i := range packets {
		if packets[i].info.Key {
			l.keyWanted = false
		}
	}
}

// drop lets go of what is pending.
func (l *Layer) drop() {
	for i := range l.pending {
		l.pending[i].buf.Release()
		l.pending[i] = packet{}
	}
	l.pending = l.pending[:0]
	l.hold.reset()
}
