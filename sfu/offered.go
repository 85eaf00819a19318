package sfu

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// WHIP and WHEP clients negotiate with one offer and one answer. The offer determines the payload types, header extensions, RIDs and the
// number of slots. The track in a slot can change, but the slots cannot.

// FeedbackCongestion is congestion control feedback by stream (RFC 8888 §6). It is agreed with receivers that offer it and no
// transport-wide numbers, which say the same of all streams at once.
const FeedbackCongestion = "ack ccfb"

// ClientOffer is what a client offers.
type ClientOffer struct {
	ICE         ICEParams
	Fingerprint Fingerprint
	Sections    []ClientSection // in the order of their m-lines

	SetupPassive bool   // the client can only be the DTLS server (RFC 4145 §4.1)
	Unbundled    bool   // the only m-section in use is in no BUNDLE group
	Tagged       string // the mid of the m-section whose transport is used (RFC 9143 §7.3.1)
}

// ClientSection is one m-line of a client's offer.
type ClientSection struct {
	AnswerSection // as the client sees it
	Kind          Kind
	Limits        map[string]uint64 // by RID: pixels, or bits per second, whatever tells resolutions apart; absent: not said
	Protocol      string            // of the m-line
}

// OfferedJoin says who joins with an offer, and what the sections are for.
type OfferedJoin struct {
	Participant ParticipantID
	Label       string // what recordings call the participant
	Offer       ClientOffer
	// Sources is, by section, what the client sends in it. A section without a source is a slot, if the client would receive in it.
	Sources []Source
	// Standbys, unless nil, is applied as by Conference.SetStandbys before the answer is made.
	Standbys []StandbyNode
	// Requires is a track that the client joins to receive. If the offer has slots of its kind and none accepts its codec, the join fails
	// with ErrUnsupportedCodec.
	Requires TrackID
}

// JoinOffered adds an endpoint for a client that offers, and returns the answer. Sections that are of no use are rejected in it.
func (c *Conference) JoinOffered(ctx context.Context, o OfferedJoin) (*Endpoint, *Offer, error) {
	conf, err := c.node.enter(ctx, c.id, true)
	if err != nil {
		return nil, nil, err
	}
	defer conf.leave()
	if err := conf.succession.applyJoin(o.Standbys); err != nil {
		return nil, nil, err
	}
	a := newAnswering(&o)
	e, err := conf.admit(o.Participant, o.Label, false, a.begin)
	if err != nil {
		return nil, nil, err
	}
	a.settle(e)
	return &Endpoint{e: e}, a.answer, nil
}

// RestartOffered takes new ICE credentials of a client that offers, and returns new ones of the server (RFC 8445 §9). Media goes on
// over the old path until a new one is found.
func (e *Endpoint) RestartOffered(ctx context.Context, p ICEParams) (ICEParams, error) {
	var out ICEParams
	err := e.do(ctx, func(e *endpoint) error {
		if !e.negotiation.clientOffers || e.transport.state == StateFailed {
			return fmt.Errorf("%w: no transport to restart", ErrClosed)
		}
		remote := e.transport.remote
		remote.Ufrag, remote.Pwd = p.Ufrag, p.Pwd
		err := e.shard.call(func(now mono.Time) error {
			if !remote.Valid() {
				return transport.ErrRemoteParams
			}
			e.transport.local = e.transport.session.Restart()
			return e.transport.session.SetRemote(remote, now)
		})
		if err != nil {
			return fmt.Errorf("%w: %w", ErrBadOffer, err)
		}
		e.transport.remote, e.transport.ranking = remote, e.transport.ranking.restart(e.conf.succession.ranking)
		out = e.transport.describeICE(e.conf.node)
		return nil
	})
	return out, err
}

// answering is an offer on its way to an answer.
type answering struct {
	join   *OfferedJoin
	answer *Offer
	ext    forward.Extensions
	stream bool // arrivals are told by stream
	tracks []arriving

	extensions []Extension // agreed so far, in all m-sections
}

// arriving is what the client publishes in a section, lowest resolution first.
type arriving struct {
	answeredSection
	rids []string
}

func newAnswering(o *OfferedJoin) *answering {
	return &answering{join: o, answer: &Offer{Number: 1, SetupActive: o.Offer.SetupPassive, Unbundled: o.Offer.Unbundled, Tagged: o.Offer.Tagged}}
}

// begin opens the endpoint on a shard, with the sections that the offer has.
func (a *answering) begin(e *endpoint) error {
	offer := &a.join.Offer
	fp, err := transport.ParseFingerprint(offer.Fingerprint.Algorithm, offer.Fingerprint.Value)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrBadOffer, err)
	}
	e.negotiation.clientOffers = true
	e.transport.remote = transport.RemoteParams{Ufrag: offer.ICE.Ufrag, Pwd: offer.ICE.Pwd, Fingerprint: fp}
	if len(offer.Sections) > maxSections {
		return fmt.Errorf("%w: %d m-sections, the maximum is %d", ErrBadOffer, len(offer.Sections), maxSections)
	}
	var legs newLegs
	for i := range offer.Sections {
		source := Source("")
		if i < len(a.join.Sources) {
			source = a.join.Sources[i]
		}
		if err := a.section(e, &offer.Sections[i], source, &legs); err != nil {
			return err
		}
	}
	if len(e.negotiation.sections) == 0 {
		return fmt.Errorf("%w: no m-section with a supported codec", ErrBadOffer)
	}
	if err := checkSharedCodec(e, e.conf.publications[a.join.Requires]); err != nil {
		return err
	}
	a.ext.AudioLacksTransportCC = a.ext.TransportCC != 0 && !a.stream && slices.ContainsFunc(a.answer.Sections, func(s Section) bool {
		return s.Kind == Audio && s.SSRC != 0 && !hasTransportCC(s.Extensions)
	})
	cname := token(10)
	err = e.open(cname, func(now mono.Time) error {
		e.transport.session.PeerOffers()
		if len(legs) == 0 {
			transport.SetPublishOnly(e.transport.session)
		}
		if offer.SetupPassive {
			transport.SetDTLSClient(e.transport.session)
		}
		if err := e.transport.session.SetRemote(e.transport.remote, now); err != nil {
			return fmt.Errorf("%w: %w", ErrBadOffer, err)
		}
		e.peer.SetExtensions(a.ext)
		e.peer.SetStreamFeedback(a.stream)
		legs.open(e)
		for _, x := range legs {
			x.slot.leg.SetCodecs(x.slot.codecs)
		}
		for _, x := range a.tracks {
			cfg := e.configureTrack(x.answeredSection)
			if cfg.RIDs = x.rids; len(x.rids) > 0 {
				cfg.SSRCs = nil
			}
			cfg.InspectH264, cfg.ParameterSets = true, offeredParameterSets(x.answer.Codecs, x.codecs)
			x.pub.media = e.peer.NewTrack(cfg)
		}
		return nil
	})
	if err != nil {
		return err
	}
	a.answer.ICE, a.answer.Fingerprint = e.transport.describeICE(e.conf.node), e.transport.fingerprint
	for i := range a.answer.Sections {
		if s := &a.answer.Sections[i]; s.SSRC != 0 {
			s.CNAME = cname
		}
	}
	return nil
}

// section makes what becomes of one section of the offer, and what is answered.
func (a *answering) section(e *endpoint, cs *ClientSection, source Source, legs *newLegs) error {
	answer := Section{MID: cs.MID, Kind: cs.Kind, Protocol: cs.Protocol, Codecs: agreeCodecs(cs, source != ""), Rejected: true}
	if len(cs.MID) > maxMID {
		return fmt.Errorf("%w: mid %.20q is longer than %d", ErrBadOffer, cs.MID, maxMID)
	}
	sends := source != "" && (cs.Direction == SendOnly || cs.Direction == SendRecv)
	slot := source == "" && (cs.Direction == RecvOnly || cs.Direction == SendRecv)
	if cs.Rejected || len(answer.Codecs) == 0 || !sends && !slot {
		answer.Codecs = cs.Codecs
		a.answer.Sections = append(a.answer.Sections, answer)
		return nil
	}
	answer.Rejected = false
	sec, media := section{mid: cs.MID, kind: cs.Kind, negotiated: true}, answer.Codecs
	if fec := flexFECOf(cs.Codecs); slot && cs.Kind == Video && fec.PayloadType != 0 {
		answer.Codecs, answer.FECSSRC = append(answer.Codecs, fec), e.transport.newSSRC()
	}
	maps := codecMaps(&AnswerSection{Codecs: answer.Codecs, Direction: RecvOnly}, media)
	if slot {
		answer.Direction, answer.StreamID = SendOnly, "broadcast"
		answer.Extensions = a.agreeExtensions(cs, audioExtensions, videoExtensions)
		a.agreeCongestion(cs, &answer)
		s := e.addSlot(sec, 0)
		s.codecs, s.ssrc, s.fec = maps, e.transport.newSSRC(), answer.FECSSRC
		if slices.ContainsFunc(maps, func(m forward.CodecMap) bool { return m.RTX != 0 }) {
			s.rtx = e.transport.newSSRC()
		}
		answer.SSRC, answer.RTXSSRC = s.ssrc, s.rtx
		*legs = append(*legs, newLegFor(s))
	} else {
		if source.Kind() != cs.Kind {
			return fmt.Errorf("%w: source %s in an m-section of kind %s", ErrBadOffer, source, cs.Kind)
		}
		if e.findSource(source) != nil {
			return ErrConflict
		}
		if len(e.publications) >= maxPublications {
			return ErrTooMany
		}
		answer.Direction, answer.Source = RecvOnly, source
		answer.Extensions = a.agreeExtensions(cs, audioExtensions, videoInExtensions)
		rids := byResolution(cs)
		if len(rids) > forward.MaxLayers {
			rids = rids[len(rids)-forward.MaxLayers:]
		}
		for _, r := range cs.RIDs { // in the client's order
			if slices.Contains(rids, r) {
				answer.RIDs = append(answer.RIDs, r)
			}
		}
		p := &publication{id: TrackID("t" + token(10)), source: source, codecs: answer.Codecs, simulcast: len(rids) > 0, section: &sec}
		sec.source, sec.pub, answer.Track = source, p, p.id
		a.tracks = append(a.tracks, arriving{answeredSection{&sec, &cs.AnswerSection, maps}, rids})
		e.negotiation.addSection(&sec)
		e.addPublication(p)
	}
	a.answer.Sections = append(a.answer.Sections, answer)
	return nil
}

// settle lets the others have what the endpoint publishes. It is in the conference now.
func (a *answering) settle(e *endpoint) {
	for _, x := range a.tracks {
		x.pub.levels = a.ext.AudioLevel != 0
		e.startPublication(x.pub)
	}
	e.slotEvents.changed = len(e.slots) > 0
	e.conf.updateSubscribers(nil, e)
}

// agreeExtensions returns the offered header extensions that the server uses, with the client's ids. In a BUNDLE group an extension has
// one id and an id one meaning (RFC 9143 §12), so the first mapping wins. Ids above 14 need the two-byte form, which is not sent.
func (a *answering) agreeExtensions(cs *ClientSection, audio, video []Extension) (out []Extension) {
	list := audio
	if cs.Kind == Video {
		list = video
	}
	for _, x := range cs.Extensions {
		conflicts := slices.ContainsFunc(a.extensions, func(o Extension) bool { return (o.ID == x.ID) != (o.URI == x.URI) })
		if x.ID < 15 && !conflicts && !slices.Contains(out, x) && slices.ContainsFunc(list, func(o Extension) bool { return o.URI == x.URI }) {
			out, a.extensions = append(out, x), append(a.extensions, x)
			a.ext.Set(x.URI, x.ID)
		}
	}
	return out
}

// agreeCongestion takes feedback by stream from a client that offers it for all that it receives, and nothing better.
func (a *answering) agreeCongestion(cs *ClientSection, answer *Section) {
	if hasTransportCC(answer.Extensions) ||
		slices.ContainsFunc(cs.Codecs, func(c PayloadFormat) bool { return !slices.Contains(c.Feedback, FeedbackCongestion) }) {
		return
	}
	a.stream = true
	for i := range answer.Codecs {
		answer.Codecs[i].Feedback = append(answer.Codecs[i].Feedback, FeedbackCongestion)
	}
}

func hasTransportCC(extensions []Extension) bool {
	return slices.ContainsFunc(extensions, func(x Extension) bool { return x.URI == rtp.URITransportCC })
}

// maxMID is the longest name of a section that fits the header extension (RFC 8285 §4.2).
const maxMID = 16

// ladders are names that clients give to resolutions, lowest first.
var ladders = [][]string{
	{"q", "h", "f"}, {"l", "m", "h"}, {"low", "mid", "high"}, {"low", "medium", "high"}, {"quarter", "half", "full"},
}

// byResolution orders the RIDs of an offer from the lowest resolution to the highest. The offer may say so by limits or by names that
// everybody uses; else its order is that of preference (RFC 8853 §5.2), so the best is first.
func byResolution(cs *ClientSection) []string {
	rids := slices.Clone(cs.RIDs)
	limited := !slices.ContainsFunc(rids, func(r string) bool { return cs.Limits[r] == 0 })
	if limited {
		slices.SortStableFunc(rids, func(a, b string) int { return cmp.Compare(cs.Limits[a], cs.Limits[b]) })
		return rids
	}
	for _, l := range ladders {
		place := func(r string) int { return slices.Index(l, r) }
		if !slices.ContainsFunc(rids, func(r string) bool { return place(r) < 0 }) {
			slices.SortFunc(rids, func(a, b string) int { return cmp.Compare(place(a), place(b)) })
			return rids
		}
	}
	slices.Reverse(rids)
	return rids
}
