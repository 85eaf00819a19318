package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
)

const (
	pacerBurst   = 10 * time.Millisecond  // what may leave at once, in time of the pacing rate …
	pacerLeast   = 3000                   // … and in bytes, at least
	pacerDebt    = time.Second / 2        // what sound has taken is made up for no longer than so
	pacerPatient = 400 * time.Millisecond // a packet that would wait longer is not worth sending,
	pacerShut    = time.Second            // unless the path is full and will be free again,
	pacerSlide   = 8 * time.Second        // or it is of a shared screen: instead of a slide there would be the same one again
	pacerSlots   = 1024                   // most packets that wait in one line
	pacerFirst   = 2                      // initial size of a queue: most only ever hold the end of a frame
	pacerFew     = 16                     // room for so many is kept, a picture or two;
	pacerKeeps   = 2 * time.Second        // more, for so long after it was needed
)

// queued is a packet that waits for the peer's link to have room for it, and what is to become of it then. Its number it gets when
// it leaves, so that what is given up leaves no gap.
type queued struct {
	leg     *Leg
	from    *Layer
	id      uint32 // of the layer
	p       packet // with a reference of its own to the buffer
	verdict layer.Verdict
	stamp   layer.Stamp
	at      mono.Time // when it came
}

// line is packets that wait, in the order in which they came.
type line struct {
	queue []queued // a ring, made when it is needed
	head  int
	n     int

	fullAt mono.Time // when more than a few waited last
}

// pacer holds back what the peer's link cannot take yet. Nearly always nothing waits: what it lets pass at once is never copied.
// Sound is not held back, but counted.
type pacer struct {
	shut   bool        // nothing may leave: a queue on the path is to drain
	opened mono.Time   // when it was shut last no more
	rate   bwe.Bitrate // 0: no limit is known
	credit int64       // bytes that may leave now; below zero after sound, or a packet larger than what was left
	at     mono.Time   // when credit was reckoned

	// Slides of shared screens have a line of their own, and leave when nothing else waits: in front of a camera one would hold it up
	// for seconds. Cameras cannot keep a slide from leaving for long: what has waited for pacerPatient of them is given up.
	pictures, slides line
}

// set says how fast packets may leave, or that none may.
func (q *pacer) set(rate bwe.Bitrate, shut bool, now mono.Time) {
	if q.shut && !shut {
		q.opened = now
	}
	q.rate, q.shut = rate, shut
	q.pictures.shrink(now)
	q.slides.shrink(now)
}

// refill reckons the credit of this moment.
func (q *pacer) refill(now mono.Time) {
	if q.rate == 0 {
		return
	}
	gap := min(now.Sub(q.at), time.Second)
	q.at = now
	q.credit = max(q.credit, -q.rate.BytesIn(pacerDebt))
	q.credit = min(q.credit+q.rate.BytesIn(gap), q.most())
}

// open says whether a packet of leg may leave at once.
func (q *pacer) open(leg *Leg, now mono.Time) bool {
	return q.affords(now) && leg.waits == 0 && q.pictures.n == 0 && (q.slides.n == 0 || !leg.view.Screen)
}

// takes says whether size bytes for leg, a picture mostly, may leave at once. One that has nearly all the room it needs is not cut: its
// end would leave alone, and nothing can be shown without it. What is too much is made up for by what comes next.
func (q *pacer) takes(leg *Leg, size int, now mono.Time) bool {
	return q.open(leg, now) && (q.rate == 0 || int64(size) <= q.credit+q.slack())
}

// most is what may leave at once after a pause, in bytes.
func (q *pacer) most() int64 { return max(pacerLeast, q.rate.BytesIn(pacerBurst)) }

// slack is how far credit may be overdrawn by the end of a picture and by what is sent again.
func (q *pacer) slack() int64 { return q.most() / 2 }

// affords says whether there is room for a packet.
func (q *pacer) affords(now mono.Time) bool {
	q.refill(now)
	return !q.shut && (q.rate == 0 || q.credit > 0)
}

// spares says whether there is room for a packet that is sent again. It has some behind a picture that has just left, and before all
// that waits, see Peer.sendHeld.
func (q *pacer) spares(now mono.Time) bool {
	q.refill(now)
	return !q.shut && (q.rate == 0 || q.credit > -q.slack())
}

// spend counts what has left.
func (q *pacer) spend(size int) {
	if q.rate != 0 {
		q.credit -= int64(size)
	}
}

// waits says whether anything does.
func (q *pacer) waits() bool { return q.pictures.n > 0 || q.slides.n > 0 }

// line returns the one that packets of leg wait in.
func (q *pacer) line(leg *Leg) *line {
	if leg.slides {
		return &q.slides
	}
	return &q.pictures
}

// put lets a packet wait. It is false when too many do, or for too long. What has waited for the path to be free has its turn then.
func (q *pacer) put(x queued, now mono.Time) bool {
	if x.leg.waits == 0 {
		x.leg.slides = x.leg.view.Screen // and for those behind it, too: they must not overtake it
	}
	w := q.line(x.leg)
	if w.n > 0 {
		at := w.queue[w.head].at
		waited, most := now.Sub(max(at, q.opened)), pacerPatient
		if q.shut {
			waited, most = now.Sub(at), pacerShut
		}
		if x.leg.slides {
			most = pacerSlide
		}
		if waited > most {
			return false
		}
	}
	if !w.push(x, now) {
		return false
	}
	x.p.buf.Retain()
	x.leg.waits++
	if x.verdict == layer.Begin {
		x.leg.beginning = true
	}
	return true
}

// take returns the next packet that may leave; the caller releases its buffer.
func (q *pacer) take(now mono.Time) (queued, bool) {
	if !q.waits() || !q.affords(now) {
		return queued{}, false
	}
	return q.pop()
}

// pop returns the next packet, whether there is room for it or not; the caller releases its buffer.
func (q *pacer) pop() (queued, bool) {
	if !q.waits() {
		return queued{}, false
	}
	w := &q.pictures
	if w.n == 0 {
		w = &q.slides
	}
	x := w.pop()
	x.leg.waits--
	if x.verdict == layer.Begin {
		x.leg.beginning = false
	}
	return x, true
}

// next returns when the next packet may leave, or math.MaxInt64.
func (q *pacer) next() mono.Time {
	if !q.waits() {
		return mono.Never
	}
	return q.room(0)
}

// room returns when there is room for a packet that may overdraw credit by slack. While it is shut the next feedback tells.
func (q *pacer) room(slack int64) mono.Time {
	if q.shut {
		return mono.Never
	}
	if q.rate == 0 || q.credit > -slack {
		return q.at
	}
	wait := q.rate.TimeFor(1-slack-q.credit) + time.Nanosecond
	return q.at.Add(max(wait, quantum)) // not a wake-up for each packet
}

// drop gives up what waits for leg, and returns how many packets that were.
func (q *pacer) drop(leg *Leg, now mono.Time) (n int) {
	if leg.waits == 0 {
		return 0
	}
	w, kept := q.line(leg), 0
	for i := range w.n {
		x := w.get(i)
		if x.leg == leg {
			if x.id == x.from.id {
				leg.apply(x.from, &x.p, layer.Drop, x.stamp, now)
			}
			x.p.buf.Release()
			*x = queued{}
			n++
			continue
		}
		if kept != i {
			*w.get(kept) = *x
			*x = queued{}
		}
		kept++
	}
	w.n = kept
	leg.waits, leg.beginning = 0, false
	return n
}

// get returns the i-th from the head.
func (w *line) get(i int) *queued { return &w.queue[(w.head+i)%len(w.queue)] }

// push adds a packet; false if there are too many.
func (w *line) push(x queued, now mono.Time) bool {
	if w.n == len(w.queue) {
		if w.n >= pacerSlots {
			return false
		}
		grown := make([]queued, max(pacerFirst, 2*len(w.queue)))
		for i := range w.n {
			grown[i] = *w.get(i)
		}
		w.queue, w.head = grown, 0
	}
	*w.get(w.n) = x
	if w.n++; w.n > pacerFew {
		w.fullAt = now
	}
	return true
}

// pop takes the first packet out.
func (w *line) pop() queued {
	x := w.queue[w.head]
	w.queue[w.head] = queued{}
	w.head = (w.head + 1) % len(w.queue)
	w.n--
	return x
}

// shrink gives back room for more than a few that was not needed of late.
func (w *line) shrink(now mono.Time) {
	if w.n == 0 && len(w.queue) > pacerFew && now.Sub(w.fullAt) > pacerKeeps {
		w.queue, w.head = nil, 0
	}
}
