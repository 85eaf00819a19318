package sfu

import (
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// In a pass-through conference, media is double-encrypted (RFC 8723) and keeps its publisher's
// SSRC. A slot is therefore dedicated to one SSRC, which the offer names, and SSRCs are unique in
// the conference. A slot is offered for another SSRC only when its own is retired, and a retired
// SSRC is never accepted again while a participant who saw it remains: each receiver gets one
// continuous sequence of SRTP indices per SSRC.

// checkPassThrough checks that a new endpoint is of the conference's kind. The first one sets it.
func checkPassThrough(c *conference, passThrough bool) error {
	if len(c.endpoints) > 0 && c.passThrough != passThrough {
		return fmt.Errorf("%w: PERC and other participants cannot share a conference", ErrConflict)
	}
	c.passThrough = passThrough
	return nil
}

// checkPublishedSSRCs checks that the answer names one unused SSRC for each new publication. A
// section may keep the SSRC of its previous publication.
func checkPublishedSSRCs(c *conference, publications []answeredSection) error {
	var seen []uint32
	for _, s := range publications {
		ssrcs := s.answer.SSRCs
		if len(ssrcs) != 1 || ssrcs[0] == 0 {
			return fmt.Errorf("%w: m-section %s of a PERC meeting needs one SSRC", ErrBadAnswer, s.mid)
		}
		ssrc := ssrcs[0]
		if ssrc == s.ssrc {
			continue
		}
		used := slices.Contains(seen, ssrc)
		for _, e := range c.endpoints {
			used = used || e.transport.ssrcs[ssrc]
		}
		if used {
			return fmt.Errorf("%w: SSRC %d is already used in this meeting", ErrBadAnswer, ssrc)
		}
		seen = append(seen, ssrc)
	}
	return nil
}

func (s *slot) isDedicatedTo(origin *section) bool {
	return s.origin == origin && s.ssrc == origin.ssrc
}

// dedicateSlot prepares a slot with the SSRC of a publisher's m-section for the next offer, unless e
// has been offered that SSRC or has no m-section left.
func dedicateSlot(e *endpoint, origin *section) {
	i := slices.IndexFunc(e.slots, func(s *slot) bool { // unused, or its SSRC is retired
		return s.kind == origin.kind && s.track == nil && (s.origin == nil || s.origin.ssrc != s.ssrc)
	})
	if e.transport.ssrcs[origin.ssrc] || i < 0 && e.negotiation.isFull() {
		return
	}
	if i < 0 {
		i = len(e.slots)
		e.addSlot(section{kind: origin.kind}, len(e.negotiation.sections))
	}
	s := e.slots[i]
	s.origin, s.ssrc, s.codecs, e.transport.ssrcs[origin.ssrc] = origin, origin.ssrc, nil, true
	e.negotiation.renegotiateSection(&s.section)
	if s.kind == Video {
		s.rtx = e.transport.newSSRC()
	}
	legs := newLegs{newLegFor(s)}
	e.shard.post(func(now mono.Time) {
		if s.leg != nil {
			s.leg.Close(now)
		}
		legs.open(e)
	})
}
