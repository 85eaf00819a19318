package sfu

import (
	"crypto/rand"
	"encoding/base32"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/data"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// maxPublications bounds the tracks of one participant.
const maxPublications = 8

// endpoint connects the parts of one participant's media. The conference's lock guards it, except for
// what belongs to its shard.
type endpoint struct {
	publisher
	transport    endpointTransport
	negotiation  negotiation
	subscription subscription
	slots        []*slot // in the order of their m-lines
	slotEvents   slotEventState
	grades       reportedGrades

	peer           *forward.Peer // belongs to the shard
	videoReduction float64       // as last given to the peer
	data           *data.Member  // nil: it has not asked for data channels, or lost them in a takeover
	closed         bool
}

// begin opens the endpoint on a shard, with what it publishes from the start and its first slots.
func (e *endpoint) begin(opts JoinOptions) error {
	for _, p := range opts.Publish {
		if _, err := e.publish(p); err != nil {
			return err
		}
	}
	if opts.TransportKey != "" && len(opts.Publish) > 0 && !opts.Data && !opts.PassThrough {
		return findSharedTransport(opts.TransportKey, e.conf.endpoints).openEndpoint(e)
	}
	var legs newLegs
	if opts.PassThrough {
		legs = e.addSlots(Audio, 1) // an offer needs an m-section; see dedicateSlot for the others
	} else {
		legs = append(e.addSlots(Audio, slotBatch), e.addSlots(Video, slotBatch)...)
	}
	err := e.open(token(10), func(mono.Time) error {
		legs.open(e)
		return nil
	})
	if err != nil || !opts.Data || e.conf.node.cfg.NoData {
		return err
	}
	if err = e.openData(); err != nil {
		e.shard.post(func(now mono.Time) {
			e.peer.Close(now)
			e.transport.session.Close()
		})
		e.conf.node.displace(e)
	}
	return err
}

// open makes the endpoint's session on a shard, and calls f there for what belongs to it. It leaves nothing when that fails.
func (e *endpoint) open(cname string, f func(now mono.Time) error) error {
	e.transport.id = transport.SessionID(random64())
	if err := e.conf.node.place(e); err != nil {
		return err
	}
	ssrc := e.transport.newSSRC()
	err := e.shard.call(func(now mono.Time) error {
		sess, err := e.shard.mux.Open(e.transport.id, now)
		if err != nil {
			return fmt.Errorf("sfu: %w", err)
		}
		if e.transport.session, e.transport.local = sess, sess.Local(); e.transport.shared != nil {
			forward.ShareSession(sess)
		}
		e.peer = e.shard.router.NewPeer(sess, ssrc, cname, e)
		if err = f(now); err != nil {
			e.peer.Close(now)
			sess.Close()
		}
		return err
	})
	if err != nil {
		e.conf.node.displace(e)
	}
	return err
}

func (e *endpoint) close() {
	if e.closed {
		return
	}
	e.closed = true
	e.closeData()
	for _, s := range e.negotiation.sections {
		if s.slot == nil {
			s.ssrc = 0 // retires a pass-through SSRC
		}
	}
	e.subscription = subscription{}
	e.slotEvents.delayed = false
	e.group.removeLimited(e)
	delete(e.conf.endpoints, e.id)
	e.leaveConference()
	for _, s := range e.slots {
		if s.isSending() {
			s.track.leave(e.shard)
		}
		s.binding = binding{}
	}
	last := e.transport.shared.removeEndpoint(e)
	e.shard.post(func(now mono.Time) {
		if e.peer != nil { // nil after a failed takeover
			e.peer.Close(now)
		}
		if last {
			e.transport.session.Close()
		}
	})
	if last {
		e.conf.node.displace(e)
	}
	if e.transport.state != StateClosed {
		e.transport.state = StateClosed
		e.conf.emit(Event{Participant: e.id, Type: EventState, State: StateClosed})
	}
}

func (e *endpoint) publish(p Publish) (TrackID, error) {
	kind := p.Source.Kind()
	if kind == 0 {
		return "", fmt.Errorf("%w: source %q", ErrNotFound, p.Source)
	}
	if e.negotiation.clientOffers {
		return "", fmt.Errorf("%w: tracks are fixed by the client's offer", ErrConflict)
	}
	if e.findSource(p.Source) != nil {
		return "", fmt.Errorf("%w: the source is already published", ErrConflict)
	}
	if len(e.publications) >= maxPublications {
		return "", ErrTooMany
	}
	if e.conf.passThrough {
		if p.Simulcast {
			return "", fmt.Errorf("%w: a PERC meeting has no simulcast", ErrUnsupportedCodec)
		}
		p.Encrypted = true
	}
	codecs, err := publishCodecs(&p)
	if err != nil {
		return "", err
	}
	pub := &publication{
		id: TrackID("t" + token(10)), source: p.Source, codecs: codecs, muted: p.Muted, encrypted: p.Encrypted,
		simulcast: p.Simulcast && kind == Video,
	}
	if err := e.negotiation.assignSection(pub); err != nil {
		return "", err
	}
	e.addPublication(pub)
	return pub.id, nil
}

// sendOffer emits the next offer, if one is due.
func (e *endpoint) sendOffer() {
	offer, restartICE := e.negotiation.createOffer(e.peer.CNAME(), e.conf.node.data.MessageBytes())
	if offer == nil {
		return
	}
	if restartICE {
		e.transport.restartICE(e.shard, e.conf.succession.ranking)
	}
	if e.data != nil {
		e.data.NoteOffer()
	}
	offer.ICE, offer.Fingerprint = e.transport.describeICE(e.conf.node), e.transport.fingerprint
	e.conf.emit(Event{Participant: e.id, Type: EventOffer, Offer: offer})
}

// applyAnswer starts the media that an answer accepts. An invalid answer changes nothing.
func (e *endpoint) applyAnswer(number int, a *Answer) error {
	g, err := e.negotiation.checkAnswer(number, a)
	if err != nil {
		return err
	}
	remote, err := e.transport.checkRemoteParams(a)
	if err == nil && e.conf.passThrough {
		err = checkPublishedSSRCs(e.conf, g.publications)
	}
	if err == nil {
		err = e.startMedia(g, remote)
	}
	if err != nil {
		return err
	}
	if e.transport.remote = remote; e.data != nil {
		e.data.NoteAnswer()
	}
	if e.negotiation.applyAnswer(g) {
		e.slotEvents.changed = true
	}
	for _, s := range g.publications {
		if s.pub.levels = g.extensions.AudioLevel != 0; e.conf.passThrough {
			s.ssrc, e.transport.ssrcs[s.answer.SSRCs[0]] = s.answer.SSRCs[0], true
		}
	}
	for _, s := range g.publications {
		e.startPublication(s.pub)
	}
	e.conf.updateSubscribers(nil, e)
	return nil
}

// startMedia gives an agreement to the data channels and to the shard.
func (e *endpoint) startMedia(g *agreement, remote transport.RemoteParams) error {
	if g.data != nil && e.data != nil {
		e.data.SetTakes(g.data.Largest)
		e.data.SetReopens(g.data.Reopens)
	}
	return e.shard.call(func(now mono.Time) error {
		// SetRemote is needed after a Restart even if the credentials are the same. A failed transport, as
		// after a takeover during the handshake, is no fault of the answer: EventState has the client rejoin.
		session := e.transport.session
		if err := session.SetRemote(remote, now); err != nil && session.State() != StateFailed {
			return fmt.Errorf("%w: %w", ErrBadAnswer, err)
		}
		e.peer.SetExtensions(g.extensions)
		for _, s := range g.slots {
			s.slot.leg.SetCodecs(s.codecs)
		}
		for _, s := range g.publications {
			s.pub.media = e.peer.NewTrack(e.configureTrack(s))
		}
		if e.transport.shared != nil { // it may have connected before the endpoint joined
			e.shard.router.State(session, session.State(), now)
		}
		return nil
	})
}

// configureTrack describes the track of an m-section in which the client sends.
func (e *endpoint) configureTrack(s answeredSection) forward.TrackConfig {
	p, as := s.pub, s.answer
	cfg := forward.TrackConfig{
		MID: s.mid, Kind: s.kind, Codecs: s.codecs, RTX: as.RTXSSRC, Muted: p.muted, User: p, PassThrough: e.conf.passThrough,
		Screen: p.source == Screen,
	}
	if p.simulcast && len(as.RIDs) > 0 { // lowest first, whatever the answer's order
		cfg.RIDs = slices.DeleteFunc(slices.Clone(simulcastRIDs), func(rid string) bool { return !slices.Contains(as.RIDs, rid) })
	} else {
		cfg.SSRCs = as.SSRCs[:min(1, len(as.SSRCs))]
	}
	if p.source == Microphone {
		cfg.Speaker, cfg.SpeakerID = newEar(e.shard, e.conf), e.speakerID
	}
	return cfg
}

// info is called on the shard's thread, with the conference's lock held.
func (e *endpoint) info() EndpointInfo {
	info := EndpointInfo{Participant: e.id, State: e.transport.state, RoundTripNS: int64(e.peer.RoundTrip()), Cipher: e.transport.session.Cipher(), Quality: summarizeQuality(e)}
	for _, p := range e.publications {
		t := TrackInfo{ID: p.id, Source: p.source, Muted: p.muted}
		if m := p.media; m != nil {
			t.Codec, t.Live, t.Receivers = strings.ToLower(m.Codec().String()), m.Live(), p.receivers()
			t.Packets, t.Bytes, t.Forwarded = m.Stats()
			for _, l := range m.Layers() {
				t.Layers = append(t.Layers, LayerInfo{
					RID: l.RID, Packets: l.Packets, Bytes: l.Bytes,
					Spatial: int(l.Within.Spatial), Temporal: int(l.Within.Temporal), Width: int(l.Size.Width), Height: int(l.Size.Height),
				})
			}
		}
		info.Tracks = append(info.Tracks, t)
	}
	for _, s := range e.slots {
		if s.track == nil {
			continue
		}
		st := s.leg.Stats()
		slot := SlotInfo{MID: s.mid, Track: s.track.id, Resting: s.paused, Packets: st.Packets, Lost: st.Lost, FractionLost: st.FractionLost}
		if st.Sends.Stream >= 0 && s.kind == Video {
			slot.Sends = &SentLayers{Stream: int(st.Sends.Stream), Spatial: int(st.Sends.Spatial), Temporal: int(st.Sends.Temporal)}
		}
		info.Slots = append(info.Slots, slot)
	}
	return info
}

func random64() uint64 {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails (crypto/rand)
	return binary.LittleEndian.Uint64(b[:])
}

// token returns n random bytes as text.
func token(n int) string {
	b := make([]byte, n)
	_, _ = rand.Read(b)
	return strings.ToLower(base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(b))
}
