package forward

import (
	"math"

	"github.com/sotto-edge/sotto/internal/rtp"
)

const (
	serveAtOnce = 16 // receivers: as many as one system call sends to

	// What has gone out is let go of when nobody waits any more. Where more comes all the time that is brought about, after so many
	// packets or so long.
	roundPackets = 128
	roundTime    = 50 * millisecond
)

// fan is what goes out to legs: the layers that have some of it, and whose turn it is.
type fan struct {
	layers  []*Layer // with packets that are pending
	heldTo  int64    // when the packets of an unfinished picture are; math.MaxInt64: there are none
	refused uint64   // datagrams that found no room on the way out, so far
	fullTo  int64    // when it counts as full no more

	// The round that is under way.
	packets   []packet
	batches   []batch
	turns     []turn
	receivers []*Peer // who has any, in the order in which they came to; who was served may stand in it again
	served    int     // of these
}

// batch is packets of one layer that go out together.
type batch struct {
	from       *Layer
	id         uint32 // the layer's when they came
	first, end int    // in the fan's packets
	size       int    // of all of them in bytes
	at         int64
}

// turn is a batch that one leg is to be sent. Those of a peer are chained.
type turn struct {
	leg   *Leg // nil: it was sent
	batch int32
	next  int32 // the peer's next one, counted from 1; 0: this is the last
}

// turns are a peer's first and last one, counted from 1; 0: it has none.
type turns struct{ first, last int32 }

// Flush forwards what has come, receiver by receiver, so that what goes to one address leaves as one run, whoever it is of. The packets
// of a picture wait for its last one, at most for a quantum, where they come close behind each other: a datagram that leaves with others
// costs a fraction of one that leaves alone. Sound never waits. It comes behind the pictures because a short datagram can end a run and
// not begin one, and leaves in the same system call; but where the way out is full, what is last is lost.
func (r *Router) Flush(now int64) {
	r.fan.gather(now)
	r.fan.finish(now)
}

// Serve is Flush for the next few receivers, and says whether others wait. What comes before the next call goes to those together with
// what they wait for, instead of waiting for all of them and then for its own turn. While any wait, the router may be given packets and
// ticks; before anything else it must be flushed.
func (r *Router) Serve(now int64) (more bool) {
	f := &r.fan
	f.gather(now)
	if len(f.receivers)-f.served <= serveAtOnce || now < f.fullTo || len(f.packets) >= roundPackets || now-f.batches[0].at >= roundTime {
		f.finish(now)
		return false
	}
	f.serve(f.served+serveAtOnce, now)
	return true
}

// Refused says how many datagrams have found no room on the way out so far.
func (r *Router) Refused(n uint64, now int64) {
	if f := &r.fan; n != f.refused {
		f.refused, f.fullTo = n, now+second
	}
}

// gather takes into the round what layers have, unless it waits for more.
func (f *fan) gather(now int64) {
	f.heldTo = math.MaxInt64
	kept := f.layers[:0]
	for _, l := range f.layers {
		if l.nack != nil {
			l.askMissing(now)
		}
		if l.unfinished(now) {
			f.heldTo = min(f.heldTo, l.since+quantum)
			kept = append(kept, l)
			continue
		}
		l.dirty = false
		f.batches = append(f.batches, batch{from: l, id: l.id, first: len(f.packets), end: len(f.packets) + len(l.pending), size: l.prepare(), at: now})
		f.packets = append(f.packets, l.pending...)
		clear(l.pending)
		l.pending = l.pending[:0]
		for _, leg := range l.track.legs {
			f.add(leg)
		}
	}
	clear(f.layers[len(kept):]) // see finish
	f.layers = kept
}

// add gives leg a turn for the last batch, behind those that its peer has.
func (f *fan) add(leg *Leg) {
	f.turns = append(f.turns, turn{leg: leg, batch: int32(len(f.batches) - 1)})
	p, i := leg.peer, int32(len(f.turns))
	if p.turns.first == 0 {
		p.turns.first = i
		f.receivers = append(f.receivers, p)
	} else {
		f.turns[p.turns.last-1].next = i
	}
	p.turns.last = i
}

// serve sends all that receivers wait for, until so many were served.
func (f *fan) serve(until int, now int64) {
	for _, p := range f.receivers[f.served:until] {
		f.send(p, rtp.KindVideo, now)
		f.send(p, rtp.KindAudio, now)
		p.turns = turns{}
	}
	f.served = until
}

// send sends what p waits for of one kind.
func (f *fan) send(p *Peer, kind rtp.Kind, now int64) {
	for i := p.turns.first; i != 0; i = f.turns[i-1].next {
		t := &f.turns[i-1]
		if t.leg == nil || t.leg.kind != kind {
			continue
		}
		if b := &f.batches[t.batch]; b.id == b.from.id {
			t.leg.forward(b.from, f.packets[b.first:b.end], b.size, now)
		}
		t.leg = nil
	}
}

// owes returns how many packets of from have come that leg is still to be sent.
func (f *fan) owes(leg *Leg, from *Layer) int {
	n := len(from.pending)
	for i := leg.peer.turns.first; i != 0; i = f.turns[i-1].next {
		t := &f.turns[i-1]
		if b := &f.batches[t.batch]; t.leg == leg && b.from == from && b.id == from.id {
			n += b.end - b.first
		}
	}
	return n
}

// finish serves all who wait, and ends the round.
func (f *fan) finish(now int64) {
	if now < f.fullTo {
		for _, p := range f.receivers[f.served:] {
			f.send(p, rtp.KindAudio, now)
		}
	}
	f.serve(len(f.receivers), now)
	for _, b := range f.batches {
		if x := b.from.track.tap; x != nil && b.id == b.from.id {
			x.take(b.from, f.packets[b.first:b.end], b.at)
		}
	}
	release(f.packets)
	// What is left behind the ends would keep the memory of sessions after they are gone.
	clear(f.batches)
	clear(f.receivers)
	f.packets, f.batches, f.turns, f.receivers, f.served = f.packets[:0], f.batches[:0], f.turns[:0], f.receivers[:0], 0
}

// unfinished says whether the picture at hand is worth waiting for: its last packet is to come soon.
func (l *Layer) unfinished(now int64) bool {
	if l.track.kind != rtp.KindVideo || l.urgent || len(l.pending) == 0 || now-l.since >= quantum || l.gap > quantum/2 {
		return false
	}
	return !l.pending[len(l.pending)-1].h.Marker
}

// prepare readies what is pending for all legs, and returns its size in bytes.
func (l *Layer) prepare() (size int) {
	if l.track.kind == rtp.KindVideo {
		l.peer.router.Counters.Evened += even(l.pending)
	}
	for i := range l.pending {
		p := &l.pending[i]
		size += len(p.buf.Bytes())
		if p.info.Key {
			l.keyWanted = false
		}
	}
	return size
}

// drop lets go of what is pending.
func (l *Layer) drop() {
	release(l.pending)
	l.pending = l.pending[:0]
}

func release(ps []packet) {
	for i := range ps {
		ps[i].buf.Release()
	}
	clear(ps)
}
