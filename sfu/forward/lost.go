package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// On a link that loses much a request for a repair is lost as often as anything else, and the receiver asks again only a round trip
// later. But it also tells, for the sake of the estimate, what has arrived. What that says is lost is sent again unless it has been
// already: so a picture stands still longer only where two reports are lost one after the other.

const (
	copiesKept = 256             // of one peer: half a second of 5 Mbit/s
	copiesAge  = 2 * time.Second // after the last one a report that tells of them is not to be expected
)

// copyOf is a packet of a leg, or a repair of it.
type copyOf struct {
	id     int64 // the estimator's
	leg    *Leg  // nil: it has been looked after
	number int64
}

// copies is what left last for a peer.
type copies struct {
	ring [copiesKept]copyOf
	n    int
	at   mono.Time // when the last one left
}

// watchForLoss remembers that the packet number left as id.
func (l *Leg) watchForLoss(id, number int64, now mono.Time) {
	o := &l.peer.out
	if o.est == nil {
		return
	}
	if o.watched == nil {
		o.watched = new(copies)
	}
	o.watched.ring[o.watched.n%copiesKept] = copyOf{id: id, leg: l, number: number}
	o.watched.n++
	o.watched.at = now
}

// retransmitLost sends again what the last report tells of as lost.
func (p *Peer) retransmitLost(now mono.Time) {
	c := p.out.watched
	if c == nil {
		return
	}
	if now.Sub(c.at) > copiesAge {
		p.out.watched = nil
		return
	}
	for n, end := max(0, c.n-copiesKept), c.n; n < end; n++ {
		x := &c.ring[n%copiesKept]
		if x.leg == nil || !p.out.est.Missed(x.id) {
			continue
		}
		if p.router.budget <= 0 {
			return // the rest with the next report
		}
		lost := *x
		x.leg = nil
		if c.since(n+1, lost) {
			continue
		}
		p.router.budget--
		p.router.Counters.Noticed++
		lost.leg.handleNACK(uint16(lost.number), now)
	}
}

// since says whether the same packet has left again, as the n-th copy or later.
func (c *copies) since(n int, lost copyOf) bool {
	for ; n < c.n; n++ {
		if x := &c.ring[n%copiesKept]; x.leg == lost.leg && x.number == lost.number {
			return true
		}
	}
	return false
}
