package sfu

import (
	"fmt"
	"slices"
	"strconv"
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
func checkPublishedSSRCs(c *conference, claims map[*section][]uint32) error {
	var seen []uint32
	for s, ssrcs := range claims {
		if len(ssrcs) != 1 || ssrcs[0] == 0 {
			return fmt.Errorf("%w: m-section %s of a PERC meeting needs one SSRC", ErrBadAnswer, s.mid)
		}
		ssrc := ssrcs[0]
		if ssrc == s.ssrc {
			continue
		}
		used := slices.Contains(seen, ssrc)
		for _, e := range c.endpoints {
			used = used || e.ssrcs[ssrc]
		}
		if used {
			return fmt.Errorf("%w: SSRC %d is already used in this meeting", ErrBadAnswer, ssrc)
		}
		seen = append(seen, ssrc)
	}
	return nil
}

// dedicatedSlot returns the slot of e in which p can be sent. If there is none yet, it prepares one
// for the next offer and returns nil. It also returns nil if the client refused the slot or has no
// m-section left.
func dedicatedSlot(e *endpoint, p *publication) *section {
	origin := p.section
	var s *section
	for _, x := range e.sections {
		switch {
		case !x.slot || x.kind != origin.kind:
		case x.origin == origin && x.ssrc == origin.ssrc:
			if x.agreed && x.takes(p.media.Codec()) {
				return x
			}
			return nil
		case s == nil && x.shows == nil && (x.origin == nil || x.origin.ssrc != x.ssrc):
			s = x // unused, or its SSRC is retired
		}
	}
	if e.ssrcs[origin.ssrc] || s == nil && len(e.sections) >= maxSections {
		return nil
	}
	if s == nil {
		s = &section{mid: strconv.Itoa(len(e.sections)), kind: origin.kind, slot: true, pair: len(e.sections)}
		e.sections = append(e.sections, s)
	}
	e.ssrcs[origin.ssrc] = true
	s.origin, s.ssrc, s.codecs, s.agreed, s.later = origin, origin.ssrc, nil, false, e.outstanding
	if s.kind == Video {
		s.rtx = e.newSSRC()
	}
	legs := newLegs{newLegFor(s)}
	e.shard.post(func(now int64) {
		if s.leg != nil {
			s.leg.Close(now)
		}
		legs.open(e)
	})
	e.dirty = true
	return nil
}
