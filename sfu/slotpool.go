package sfu

import (
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// slotBatch is the number of slots by which the pool of one kind grows, because every offer is costly for a browser.
const slotBatch = 3

// countSlots returns the number of slots of a kind, and of those that the client has yet to answer.
func (e *endpoint) countSlots(k Kind) (total, unanswered int) {
	for _, s := range e.slots {
		if s.kind == k {
			if total++; !s.negotiated {
				unanswered++
			}
		}
	}
	return total, unanswered
}

// growSlots prepares slots for the next offer, unless enough are on their way to the client.
func (e *endpoint) growSlots(k Kind, waiting []*publication) {
	if e.conf.passThrough {
		for _, p := range waiting {
			dedicateSlot(e, p.section)
		}
	} else if _, unanswered := e.countSlots(k); len(waiting) > unanswered && !e.negotiation.clientOffers && !e.negotiation.isFull() {
		legs := e.addSlots(k, (len(waiting)-unanswered+slotBatch-1)/slotBatch*slotBatch)
		e.shard.post(func(mono.Time) { legs.open(e) })
	}
}

// addSlots adds up to n slots, whose legs the caller opens.
func (e *endpoint) addSlots(k Kind, n int) (legs newLegs) {
	for pair, _ := e.countSlots(k); len(legs) < n && !e.negotiation.isFull(); pair++ {
		s := e.addSlot(section{kind: k, ssrc: e.transport.newSSRC()}, pair)
		if k == Video {
			s.rtx, s.fec = e.transport.newSSRC(), e.transport.newSSRC()
		}
		legs = append(legs, newLegFor(s))
	}
	return legs
}

func (e *endpoint) addSlot(sec section, pair int) *slot {
	s := &slot{section: sec, pair: pair}
	s.slot, e.slots = s, append(e.slots, s)
	e.negotiation.addSection(&s.section)
	return s
}

// newLegs are the legs of new slots, which must be opened on the shard's thread.
type newLegs []newLeg

type newLeg struct {
	slot *slot
	cfg  forward.LegConfig
}

func newLegFor(s *slot) newLeg {
	r := random64()
	return newLeg{s, forward.LegConfig{
		MID: s.mid, Kind: s.kind, SSRC: s.ssrc, RTXSSRC: s.rtx, FECSSRC: s.fec, Start: uint16(r & 0x7fff), Timestamp: uint32(r >> 32),
	}}
}

func (l newLegs) open(e *endpoint) {
	for _, x := range l {
		x.slot.leg = e.peer.NewLeg(x.cfg)
	}
}
