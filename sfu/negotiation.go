package sfu

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// maxSections bounds the m-sections of an endpoint. An offer costs a browser 25 ms with three, and 300 ms with fifty.
const maxSections = 50

// negotiation is the server's side of offer and answer (RFC 3264), as a state machine without I/O.
// createOffer leads from "stable" to "have-local-offer" (RFC 9429 §3.2), and applyAnswer back. Changes in
// between wait for the next offer.
type negotiation struct {
	sections []*section // in the order of their m-lines; none is ever removed
	negotiationState
}

// negotiationState is the part of a negotiation that a Handover carries as it is.
type negotiationState struct {
	clientOffers   bool // the client made the only offer, as in WHIP and WHEP
	number         int  // of the last offer
	offered        int  // its number of m-sections
	haveLocalOffer bool // it is unanswered
	needed         bool // something has changed since
	restartICE     bool // the next offer has new ICE credentials and candidates
}

// section is an m-section. It receives one source, is a slot, or has the data channels, and keeps that role.
type section struct {
	mid        string
	kind       Kind   // 0 for data channels
	ssrc       uint32 // of a slot; in a pass-through conference, also of the last publication
	negotiated bool   // the client has answered it in its present form
	deferred   bool   // it changed after the unanswered offer, so that answer does not count for it

	source Source
	pub    *publication // nil: it receives nothing
	slot   *slot        // nil: it is not a slot
	// wasSimulcast keeps the RIDs in the offers of an inactive section. Without them, Chromium hides an encoding
	// from its page for good, and still sends it when the section is used again.
	wasSimulcast bool
	lost         bool // the data channels ended with a takeover, and the client has been told
}

func (s *section) isData() bool { return s.kind == 0 }

func (n *negotiation) isFull() bool { return len(n.sections) >= maxSections }

// addSection appends an m-section. Unless it is from the client's offer or a Handover, it gets a mid and needs an offer.
func (n *negotiation) addSection(s *section) {
	if s.mid == "" && !s.negotiated {
		s.mid, n.needed = strconv.Itoa(len(n.sections)), true
	}
	n.sections = append(n.sections, s)
}

// renegotiateSection has an m-section offered again, after its publication or its SSRC has changed.
func (n *negotiation) renegotiateSection(s *section) {
	s.negotiated, s.deferred, n.needed = false, n.haveLocalOffer, true
}

// assignSection gives a publication the m-section of its source, which it adds if there is room.
func (n *negotiation) assignSection(p *publication) error {
	if i := slices.IndexFunc(n.sections, func(s *section) bool { return s.source == p.source && s.pub == nil }); i >= 0 {
		p.section = n.sections[i]
		n.renegotiateSection(p.section)
	} else if n.isFull() {
		return ErrTooMany
	} else {
		p.section = &section{kind: p.source.Kind(), source: p.source}
		n.addSection(p.section)
	}
	p.section.pub, p.section.wasSimulcast = p, false
	return nil
}

// releaseSection makes the m-section of a publication inactive.
func (n *negotiation) releaseSection(p *publication) {
	p.section.pub, p.section.wasSimulcast = nil, p.simulcast
	n.renegotiateSection(p.section)
}

// rejectData has the next offer reject the data channels, and reports whether there were any.
func (n *negotiation) rejectData() bool {
	i := slices.IndexFunc(n.sections, func(s *section) bool { return s.isData() && !s.lost })
	if i >= 0 {
		n.sections[i].lost, n.needed = true, true
	}
	return i >= 0
}

func (n *negotiation) requestICERestart() { n.restartICE, n.needed = true, true }

// createOffer returns the next offer, or nil if none is due. The caller adds the transport's parameters.
func (n *negotiation) createOffer(cname string, maxMessageSize int) (offer *Offer, restartICE bool) {
	if !n.needed || n.haveLocalOffer || n.clientOffers {
		return nil, false
	}
	offer, restartICE = &Offer{Number: n.number + 1}, n.restartICE
	n.negotiationState = negotiationState{number: offer.Number, offered: len(n.sections), haveLocalOffer: true}
	for _, s := range n.sections {
		s.deferred = false
		offer.Sections = append(offer.Sections, s.describe(cname, maxMessageSize))
	}
	return offer, restartICE
}

func (s *section) describe(cname string, maxMessageSize int) Section {
	d := Section{MID: s.mid, Kind: s.kind, Source: s.source, Codecs: audioCodecs, Extensions: audioExtensions}
	switch {
	case s.isData():
		return Section{MID: s.mid, Data: maxMessageSize, Rejected: s.lost}
	case s.kind == Video && s.slot != nil:
		d.Codecs, d.Extensions = videoCodecs, videoExtensions
	case s.kind == Video:
		d.Codecs, d.Extensions = videoCodecs, videoInExtensions
	}
	if s.slot != nil {
		d.Direction, d.SSRC, d.RTXSSRC, d.CNAME, d.StreamID = SendOnly, s.ssrc, s.slot.rtx, cname, "slots-"+strconv.Itoa(s.slot.pair)
		if s.slot.fec != 0 {
			d.Codecs, d.FECSSRC = videoSlotCodecs, s.slot.fec
		}
	} else if s.pub != nil {
		d.Direction, d.Track, d.Codecs = RecvOnly, s.pub.id, s.pub.codecs
		if s.pub.simulcast {
			d.RIDs = simulcastRIDs
		}
	} else if s.wasSimulcast {
		d.RIDs = simulcastRIDs
	}
	return d
}

// agreement is what a valid answer settles.
type agreement struct {
	extensions   forward.Extensions
	slots        []answeredSection
	publications []answeredSection // those that start; a declined one waits for the next answer
	data         *AnswerSection    // nil unless the client accepts data channels
}

type answeredSection struct {
	*section
	answer *AnswerSection
	codecs []forward.CodecMap
}

// checkAnswer validates the answer to an offer. It changes nothing.
func (n *negotiation) checkAnswer(number int, a *Answer) (*agreement, error) {
	switch {
	case !n.haveLocalOffer || number != n.number:
		return nil, ErrStaleOffer
	case len(a.Sections) != n.offered:
		return nil, fmt.Errorf("%w: %d m-sections, the offer has %d", ErrBadAnswer, len(a.Sections), n.offered)
	case !a.SetupActive:
		return nil, fmt.Errorf("%w: the client must be the DTLS client (a=setup:active)", ErrBadAnswer)
	}
	g, audioDeclinesFeedback := &agreement{}, false
	for i, s := range n.sections[:n.offered] {
		as := &a.Sections[i]
		for _, x := range as.Extensions {
			g.extensions.Set(x.URI, x.ID)
		}
		switch {
		case !as.Rejected && as.MID != s.mid:
			return nil, fmt.Errorf("%w: m-section %d has mid %q, the offer has %q", ErrBadAnswer, i, as.MID, s.mid)
		case s.deferred:
		case s.isData() && as.Data && !as.Rejected:
			g.data = as
		case s.slot != nil:
			codecs := codecMaps(as, videoCodecs, audioCodecs)
			g.slots = append(g.slots, answeredSection{s, as, codecs})
			audioDeclinesFeedback = audioDeclinesFeedback || s.kind == Audio && len(codecs) > 0 && !hasTransportCC(as.Extensions)
		case s.pub != nil && !s.negotiated && as.Direction == SendOnly:
			if codecs := codecMaps(as, s.pub.codecs); len(codecs) > 0 {
				g.publications = append(g.publications, answeredSection{s, as, codecs})
			}
		}
	}
	g.extensions.AudioLacksTransportCC = audioDeclinesFeedback && g.extensions.TransportCC != 0
	return g, nil
}

// applyAnswer takes the result of checkAnswer, and reports whether the client has new slots.
func (n *negotiation) applyAnswer(g *agreement) (newSlots bool) {
	n.haveLocalOffer = false
	for _, s := range g.slots {
		newSlots = newSlots || !s.negotiated
		s.negotiated, s.slot.codecs = true, s.codecs
	}
	for _, s := range g.publications {
		s.negotiated = true
	}
	return newSlots
}

// codecMaps lists what an answer accepted of the codecs in offered, in the answer's order.
func codecMaps(as *AnswerSection, offered ...[]PayloadFormat) []forward.CodecMap {
	if as.Rejected || as.Direction == Inactive {
		return nil
	}
	var out []forward.CodecMap
	fec := flexFECOf(as.Codecs).PayloadType
	for _, a := range as.Codecs {
		for _, list := range offered {
			for _, o := range list {
				if o.PayloadType == a.PayloadType && strings.EqualFold(o.Name, a.Name) {
					out = append(out, forward.CodecMap{Codec: rtp.ParseCodec(o.Name), PayloadType: o.PayloadType, RTX: a.RTX, FEC: fec})
				}
			}
		}
	}
	return out
}
