package forward

import (
	"math"

	"github.com/sotto-edge/sotto/internal/prefetch"
	"github.com/sotto-edge/sotto/internal/rtp"
)

// fan is what goes out to legs: the layers that have some of it, and whose turn it is.
type fan struct {
	pictures []*Layer // with some that wait to be forwarded
	sound    []*Layer // and such with sound
	heldTo   int64    // when the packets of an unfinished picture are; math.MaxInt64: there are none
	refused  uint64   // datagrams that found no room on the way out, so far
	fullTo   int64    // when it counts as full no more

	ready     []*Layer // what they have goes now
	turns     []turn
	receivers []*Peer // who has any
}

// turn is what one leg is to be sent of one layer. Those of a peer are chained.
type turn struct {
	leg  *Leg
	from *Layer
	next int32 // the peer's next one, counted from 1; 0: this is the last
}

// turns are a peer's first and last one, counted from 1; 0: it has none.
type turns struct{ first, last int32 }

// Flush forwards what has come, receiver by receiver, so that what goes to one address leaves as one run, whoever it is of. The packets
// of a picture wait for its last one, at most for a quantum, where they come close behind each other: a datagram that leaves with others
// costs a fraction of one that leaves alone. Sound never waits. It comes behind the pictures because a short datagram can end a run and
// not begin one, and leaves in the same system call; but where the way out is full, what is last is lost.
func (r *Router) Flush(now int64) {
	f := &r.fan
	f.heldTo = math.MaxInt64
	if now < f.fullTo {
		f.sound = f.gather(f.sound, now)
		f.out(now)
	}
	f.pictures = f.gather(f.pictures, now)
	f.sound = f.gather(f.sound, now)
	f.out(now)
}

// Refused says how many datagrams have found no room on the way out so far.
func (r *Router) Refused(n uint64, now int64) {
	if f := &r.fan; n != f.refused {
		f.refused, f.fullTo = n, now+second
	}
}

// add gives leg a turn behind those that its peer has.
func (f *fan) add(leg *Leg, from *Layer) {
	f.turns = append(f.turns, turn{leg: leg, from: from})
	p, i := leg.peer, int32(len(f.turns))
	if p.turns.first == 0 {
		p.turns.first = i
		f.receivers = append(f.receivers, p)
	} else {
		f.turns[p.turns.last-1].next = i
	}
	p.turns.last = i
}

// out forwards what is ready.
func (f *fan) out(now int64) {
	for _, l := range f.ready {
		for _, leg := range l.track.legs {
			prefetch.Object(&leg.peer)
		}
		for _, leg := range l.track.legs {
			prefetch.Object(&leg.peer.turns)
		}
		for _, leg := range l.track.legs {
			f.add(leg, l)
		}
	}
	for n := -prefetchStages; n < 0; n++ {
		f.prefetchAhead(n)
	}
	for n, p := range f.receivers {
		f.prefetchAhead(n)
		for i := p.turns.first; i != 0; {
			t := &f.turns[i-1]
			t.leg.forward(t.from, now)
			i = t.next
		}
		p.turns = turns{}
	}
	for _, l := range f.ready {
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

// gather makes ready what the layers have, and returns those that wait for more.
func (f *fan) gather(layers []*Layer, now int64) []*Layer {
	kept := layers[:0]
	for _, l := range layers {
		if l.nack != nil {
			l.askMissing(now)
		}
		if l.unfinished(now) {
			f.heldTo = min(f.heldTo, l.since+quantum)
			kept = append(kept, l)
			continue
		}
		l.dirty = false
		l.prepare()
		f.ready = append(f.ready, l)
	}
	clear(layers[len(kept):]) // see out
	return kept
}

// unfinished says whether the picture at hand is worth waiting for: its last packet is to come soon.
func (l *Layer) unfinished(now int64) bool {
	if l.track.kind != rtp.KindVideo || l.urgent || len(l.pending) == 0 || now-l.since >= quantum || l.gap > quantum/2 {
		return false
	}
	return !l.pending[len(l.pending)-1].h.Marker
}

// prepare readies what is pending for all legs.
func (l *Layer) prepare() {
	if l.track.kind == rtp.KindVideo && !l.track.passThrough {
		l.peer.router.Counters.Evened += even(l.pending)
	}
	l.size = 0
	for i := range l.pending {
		p := &l.pending[i]
		l.size += len(p.buf.Bytes())
		if p.info.Key {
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
}
