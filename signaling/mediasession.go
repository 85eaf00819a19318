package signaling

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/sdp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// mediaSession is the media half of a Session: its SFU endpoint, published tracks, data channels
// and offer/answer state.
type mediaSession struct {
	session     *Session
	room        *room
	dataAllowed bool
	changing    chan struct{} // semaphore: see lockEndpoint

	// Guarded by the room's lock.
	endpoint Endpoint // nil before the join completes and after the session ends
	tracks   []*wire.Track
	data     wire.DataState // "" without data channels
	offer    *sfu.Offer     // the latest; only its number is kept once it is answered
	offerSeq int64          // of the event that carried it
	answered bool
	stream   *Stream // of a WHIP publisher
	video    callerVideo
	standing standingSubscription

	unconnected bool // its transport has never connected; false after a takeover
}

// codecs are the names that a publisher may ask for, by the kind of media. The first is the default.
var codecs = map[sfu.Kind][]string{sfu.Audio: sfu.CodecNames(sfu.Audio), sfu.Video: sfu.CodecNames(sfu.Video)}

// publications checks what a client wants to publish beside the tracks that it has.
func publications(list []wire.Publication, have []*wire.Track) ([]sfu.Publish, *wire.Error) {
	if len(list)+len(have) > wire.MaxPublications {
		return nil, refuse(wire.TooMany, fmt.Sprintf("%d tracks exceed the limit of %d", len(list)+len(have), wire.MaxPublications), "unpublish some first")
	}
	used := map[wire.Source]bool{}
	for _, t := range have {
		used[t.Source] = true
	}
	publish := make([]sfu.Publish, 0, len(list))
	for _, p := range list {
		source := sfu.Source(p.Source)
		if used[p.Source] {
			return nil, refuse(wire.Conflict, "a track is already published for source "+string(p.Source), "unpublish the existing track first")
		}
		used[p.Source] = true
		codec := strings.ToLower(p.Codec)
		if codec != "" && !slices.Contains(codecs[source.Kind()], codec) {
			return nil, refuse(wire.UnsupportedCodec, fmt.Sprintf("codec %q is not supported for %s", p.Codec, p.Source),
				"use one of "+strings.Join(codecs[source.Kind()], ", "))
		}
		if p.Simulcast && source.Kind() != sfu.Video {
			return nil, refuse(wire.BadRequest, "simulcast requires a video source, not "+string(p.Source), "")
		}
		publish = append(publish, sfu.Publish{Source: source, Codec: codec, Simulcast: p.Simulcast, Muted: p.Muted, Encrypted: p.Encrypted})
	}
	return publish, nil
}

func newTrack(id sfu.TrackID, p sfu.Publish) *wire.Track {
	t := &wire.Track{
		ID: string(id), Source: wire.Source(p.Source), Kind: wire.Kind(p.Source.Kind().String()), Codec: p.Codec,
		Muted: p.Muted, Simulcast: p.Simulcast, Encrypted: p.Encrypted,
	}
	if t.Codec == "" {
		t.Codec = codecs[p.Source.Kind()][0]
	}
	return t
}

// activeEndpoint returns the endpoint for a request that needs it.
func (m *mediaSession) activeEndpoint() (Endpoint, *wire.Error) {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if m.session.ended {
		return nil, sessionGone()
	}
	return m.endpoint, nil
}

func (m *mediaSession) publish(ctx context.Context, op *roomgate.Operation, r *wire.Publish) (wire.Reply, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal != nil {
		return nil, refusal
	}
	if len(r.Publications) == 0 {
		return nil, refuse(wire.BadRequest, "field publications is empty", "")
	}
	m.room.mu.Lock()
	publish, refusal := publications(r.Publications, m.tracks)
	muted, forbidden := m.restrictPublish(publish)
	m.room.mu.Unlock()
	if refusal = cmp.Or(refusal, forbidden); refusal != nil {
		return nil, refusal
	}
	defer func() {
		m.reportMuted(muted)
		_ = m.enforceRules(ctx, op, "") // they may have changed meanwhile; every sweep repeats it
	}()
	ok := &wire.PublishOK{}
	var tracks []*wire.Track
	for _, p := range publish {
		id, err := endpoint.Publish(ctx, op, p)
		if err != nil { // all or nothing
			for _, t := range tracks {
				if err := endpoint.Unpublish(ctx, op, sfu.TrackID(t.ID)); err != nil {
					_ = m.room.svc.public(err, "roll back a publication")
				}
			}
			return nil, m.room.svc.public(err, "publish")
		}
		tracks = append(tracks, newTrack(id, p))
		ok.Tracks = append(ok.Tracks, wire.OwnTrack{Source: wire.Source(p.Source), Track: string(id)})
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if m.session.ended {
		return nil, sessionGone()
	}
	m.room.broadcast.refreshProgram()
	for _, t := range tracks {
		m.addTrack(t)
		m.session.report(&wire.TrackAdded{Participant: string(m.session.participant), Track: *t})
	}
	m.announceTracks(tracks, false)
	return ok, nil
}

func (m *mediaSession) unpublish(ctx context.Context, op *roomgate.Operation, r *wire.Unpublish) (wire.Reply, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal != nil {
		return nil, refusal
	}
	for _, id := range r.Tracks {
		if refusal := m.checkOwner(id); refusal != nil {
			return nil, refusal
		}
	}
	if refusal := m.endTracks(ctx, op, endpoint, r.Tracks); refusal != nil {
		return nil, refusal
	}
	_ = m.enforceRules(ctx, op, "") // an invitation to unmute may have ended; every sweep repeats it
	return &wire.UnpublishOK{}, nil
}

// endTracks ends own tracks; those that have ended already are passed over.
func (m *mediaSession) endTracks(ctx context.Context, op *roomgate.Operation, endpoint Endpoint, ids []string) *wire.Error {
	for _, id := range ids {
		m.room.mu.Lock()
		have := m.track(id) != nil
		m.room.mu.Unlock()
		if !have {
			continue
		}
		if err := ignoreGone(endpoint.Unpublish(ctx, op, sfu.TrackID(id))); err != nil {
			return m.room.svc.public(err, "unpublish")
		}
		m.room.mu.Lock()
		m.tracks = slices.DeleteFunc(m.tracks, func(t *wire.Track) bool { return t.ID == id })
		delete(m.room.owners, id)
		m.room.broadcast.refreshProgram()
		m.session.report(&wire.TrackRemoved{Participant: string(m.session.participant), Track: id})
		m.room.mu.Unlock()
	}
	return nil
}

// checkOwner checks that a track is the session's.
func (m *mediaSession) checkOwner(id string) *wire.Error {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	switch owner, _ := m.room.track(id); owner {
	case m.session:
		return nil
	case nil:
		return refuse(wire.NotFound, "track not found", "")
	default:
		return refuse(wire.Forbidden, "the track belongs to another participant", "as a host, use moderate")
	}
}

func (m *mediaSession) subscribe(ctx context.Context, op *roomgate.Operation, r *wire.Subscribe) (wire.Reply, *wire.Error) {
	ok, refusal := m.subscribeTracks(ctx, op, r.Tracks)
	if refusal == nil && r.Standing != nil {
		refusal = m.setStanding(ctx, op, r.Standing)
	}
	if refusal != nil {
		return nil, refusal
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	ok.Standing = m.standing.terms.isActive()
	return ok, nil
}

func (m *mediaSession) subscribeTracks(ctx context.Context, op *roomgate.Operation, tracks []string) (*wire.SubscribeOK, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal != nil {
		return nil, refusal
	}
	ok := &wire.SubscribeOK{}
	ids := make([]sfu.TrackID, 0, len(tracks))
	m.room.mu.Lock()
	for _, id := range tracks {
		switch owner := m.room.owners[id]; {
		case owner == nil, owner.breakoutID != m.session.breakoutID:
			ok.Missing = append(ok.Missing, id)
		case owner == m.session:
			refusal = refuse(wire.BadRequest, "you cannot subscribe to your own track", "")
		case m.room.encryption.fallback.deferSubscription(m.session, owner, id):
		default:
			ids = append(ids, sfu.TrackID(id))
		}
	}
	m.room.mu.Unlock()
	if refusal != nil {
		return nil, refusal
	}
	if len(ids) == 0 {
		return ok, nil
	}
	err := endpoint.Subscribe(ctx, op, ids)
	var e *wire.Error
	if errors.As(err, &e) && e.Code == wire.NotFound {
		return m.subscribeEach(ctx, op, endpoint, ids, ok)
	}
	if err != nil {
		return nil, m.room.svc.public(err, "subscribe")
	}
	return ok, nil
}

// subscribeEach is for when a track ended between the roster and the conference: the others must not suffer.
func (m *mediaSession) subscribeEach(ctx context.Context, op *roomgate.Operation, endpoint Endpoint, ids []sfu.TrackID, ok *wire.SubscribeOK) (*wire.SubscribeOK, *wire.Error) {
	for _, id := range ids {
		err := endpoint.Subscribe(ctx, op, []sfu.TrackID{id})
		var e *wire.Error
		switch {
		case err == nil:
		case errors.As(err, &e) && e.Code == wire.NotFound:
			ok.Missing = append(ok.Missing, string(id))
		default:
			return nil, m.room.svc.public(err, "subscribe")
		}
	}
	return ok, nil
}

func (m *mediaSession) unsubscribe(ctx context.Context, op *roomgate.Operation, r *wire.Unsubscribe) (wire.Reply, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal = cmp.Or(refusal, m.applyStanding(ctx, op)); refusal != nil {
		return nil, refusal
	}
	m.room.encryption.fallback.cancelSubscriptions(m.session, r.Tracks)
	if err := endpoint.Unsubscribe(ctx, op, trackIDs(r.Tracks)); err != nil {
		return nil, m.room.svc.public(err, "unsubscribe")
	}
	return &wire.UnsubscribeOK{}, nil
}

func (m *mediaSession) view(ctx context.Context, op *roomgate.Operation, r *wire.View) (wire.Reply, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal = cmp.Or(refusal, m.applyStanding(ctx, op)); refusal != nil {
		return nil, refusal
	}
	views := make([]sfu.View, 0, len(r.Views))
	for i, v := range r.Views {
		if refusal := checkVideoSize(fmt.Sprintf("views[%d]", i), v.Width, v.Height); refusal != nil {
			return nil, refusal
		}
		views = append(views, sfu.View{Track: sfu.TrackID(v.Track), Width: v.Width, Height: v.Height, Pinned: v.Pinned})
	}
	if r.Videos < 0 {
		return nil, refuse(wire.BadRequest, fmt.Sprintf("field videos: %d is negative", r.Videos), "")
	}
	if err := endpoint.SetViews(ctx, op, views); err != nil {
		return nil, m.room.svc.public(err, "apply the views")
	}
	if r.Videos > 0 {
		if err := endpoint.SetVideos(ctx, op, r.Videos); err != nil {
			return nil, m.room.svc.public(err, "limit the number of videos")
		}
	}
	return &wire.ViewOK{}, nil
}

func checkVideoSize(field string, width, height int) *wire.Error {
	if width < 0 || height < 0 || width > wire.MaxPixels || height > wire.MaxPixels {
		return refuse(wire.BadRequest, fmt.Sprintf("field %s: %d x %d is not a valid video size", field, width, height), "")
	}
	return nil
}

func (m *mediaSession) answer(ctx context.Context, op *roomgate.Operation, r *wire.Answer) (wire.Reply, *wire.Error) {
	m.room.mu.Lock()
	endpoint, offer, answered, ended := m.endpoint, m.offer, m.answered, m.session.ended
	m.room.mu.Unlock()
	switch {
	case ended:
		return nil, sessionGone()
	case offer == nil || r.Number != offer.Number || answered:
		return nil, refuse(wire.StaleOffer, fmt.Sprintf("offer %d is not outstanding", r.Number), "answer the latest offer")
	}
	a, err := sdp.ParseAnswer(r.SDP)
	if err != nil {
		return nil, refuse(wire.BadRequest, "field sdp: "+strings.TrimPrefix(err.Error(), "sdp: "), "send the browser's answer unmodified")
	}
	if err := endpoint.Answer(ctx, op, r.Number, a); err != nil {
		return nil, m.room.svc.public(err, "apply the answer")
	}
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	if m.offer == offer { // else the next one has come already
		m.answered = true
		m.offer = &sfu.Offer{Number: offer.Number} // the rest, and the event with its text, is large and done with
		m.session.events.forget(m.offerSeq)
	}
	m.applyAnswer(offer, &a)
	return &wire.AnswerOK{}, nil
}

// applyAnswer puts what an answer has decided about own tracks into the roster. The room's lock is held.
func (m *mediaSession) applyAnswer(o *sfu.Offer, a *sfu.Answer) {
	changed := false
	for i := range min(len(o.Sections), len(a.Sections)) {
		t := m.track(string(o.Sections[i].Track))
		if t == nil || a.Sections[i].Rejected || len(a.Sections[i].Codecs) == 0 {
			continue
		}
		codec, simulcast := firstCodec(a.Sections[i].Codecs), len(a.Sections[i].RIDs) > 1
		changed = changed || codec != t.Codec || simulcast != t.Simulcast
		t.Codec, t.Simulcast = codec, simulcast
	}
	if changed {
		m.session.report(&wire.Updated{Participant: m.session.describe()})
	}
}

// firstCodec names what is sent, which may be wrapped into redundancy.
func firstCodec(list []sfu.PayloadFormat) string {
	for _, c := range list {
		if name := strings.ToLower(c.Name); name != "red" {
			return name
		}
	}
	return codecs[sfu.Audio][0]
}

func (m *mediaSession) mute(ctx context.Context, op *roomgate.Operation, r *wire.Mute) (wire.Reply, *wire.Error) {
	if refusal := m.checkOwner(r.Track); refusal != nil {
		return nil, refusal
	}
	if refusal := m.setMuted(ctx, op, []string{r.Track}, r.Muted, string(m.session.participant)); refusal != nil {
		return nil, refusal
	}
	return &wire.MuteOK{}, nil
}

// lockEndpoint returns the endpoint for an exclusive change. The owner and hosts may mute or move a
// session concurrently, and the SFU and the roster must agree afterwards.
func (m *mediaSession) lockEndpoint(ctx context.Context, op *roomgate.Operation) (endpoint Endpoint, unlock func(), refusal *wire.Error) {
	if err := op.Acquire(ctx, m.changing); err != nil {
		return nil, nil, m.room.svc.public(err, "mute")
	}
	unlock = func() { <-m.changing }
	if endpoint, refusal = m.activeEndpoint(); refusal != nil {
		unlock()
		return nil, nil, refuse(wire.NotFound, "the participant has left", "")
	}
	return endpoint, unlock, nil
}

// setMuted mutes or unmutes tracks of the session in somebody's name.
func (m *mediaSession) setMuted(ctx context.Context, op *roomgate.Operation, tracks []string, muted bool, by string) *wire.Error {
	endpoint, unlock, refusal := m.lockEndpoint(ctx, op)
	if refusal != nil {
		return refusal
	}
	if refusal = m.prepareMute(tracks, muted, by); refusal == nil {
		refusal = m.applyMuted(ctx, op, endpoint, tracks, muted, by)
	}
	unlock()
	return cmp.Or(refusal, m.enforceRules(ctx, op, "")) // an invitation to unmute may have ended
}

// applyMuted is setMuted for a caller that has locked the endpoint and checked the permission.
func (m *mediaSession) applyMuted(ctx context.Context, op *roomgate.Operation, endpoint Endpoint, tracks []string, muted bool, by string) *wire.Error {
	for _, id := range tracks {
		if err := endpoint.SetMuted(ctx, op, sfu.TrackID(id), muted); err != nil {
			return m.room.svc.public(err, "mute")
		}
		m.room.mu.Lock()
		if t := m.track(id); t != nil && t.Muted != muted {
			if t.Muted = muted; !muted {
				m.releaseSource(t.Source)
			}
			m.room.broadcast.refreshProgram()
			m.room.sendToAll(m.session.breakoutID, &wire.TrackMuted{Participant: string(m.session.participant), Track: id, Muted: muted, By: by})
			m.room.breakouts.reportMember(m.session, nil)
		}
		m.room.mu.Unlock()
	}
	return nil
}

func (m *mediaSession) restart(ctx context.Context, op *roomgate.Operation) (wire.Reply, *wire.Error) {
	endpoint, refusal := m.activeEndpoint()
	if refusal != nil {
		return nil, refusal
	}
	if err := endpoint.Restart(ctx, op); err != nil {
		return nil, m.room.svc.public(err, "restart ICE")
	}
	return &wire.RestartOK{}, nil
}

// addTrack takes a new own track in. The room's lock is held.
func (m *mediaSession) addTrack(t *wire.Track) {
	m.tracks = append(m.tracks, t)
	m.room.owners[t.ID] = m.session
}

// track returns an own track, nil if there is none. The room's lock is held.
func (m *mediaSession) track(id string) *wire.Track {
	for _, t := range m.tracks {
		if t.ID == id {
			return t
		}
	}
	return nil
}

// selectTracks returns the ids of the published tracks that match.
func (m *mediaSession) selectTracks(match func(*wire.Track) bool) (ids []string) {
	m.room.mu.Lock()
	defer m.room.mu.Unlock()
	for _, t := range m.tracks {
		if match(t) {
			ids = append(ids, t.ID)
		}
	}
	return ids
}

// stopScreenShare ends the screen-share tracks, if the session has any.
func (m *mediaSession) stopScreenShare(ctx context.Context, op *roomgate.Operation) *wire.Error {
	endpoint, refusal := m.activeEndpoint()
	if refusal != nil {
		return nil // the share ended with the session
	}
	return m.endTracks(ctx, op, endpoint, m.selectTracks(func(t *wire.Track) bool {
		return t.Source == wire.Screen || t.Source == wire.ScreenAudio
	}))
}

// sendOffer sends an offer to the client and keeps it until the answer. The room's lock is held.
func (m *mediaSession) sendOffer(o *sfu.Offer, e *wire.Offer) {
	m.offer, m.answered = o, false
	m.session.sendEvent(e)
	m.offerSeq = m.session.events.last
}

// closeEndpoint closes an endpoint that the session no longer holds.
func (m *mediaSession) closeEndpoint(e Endpoint) {
	if err := e.Close(); err != nil {
		m.room.log.Error("signaling: closing an endpoint failed", slog.String("participant", string(m.session.participant)), slog.Any("error", err))
	}
}

func trackIDs(tracks []string) []sfu.TrackID {
	ids := make([]sfu.TrackID, len(tracks))
	for i, t := range tracks {
		ids[i] = sfu.TrackID(t)
	}
	return ids
}

// ignoreGone drops the error of an operation whose track or endpoint had already ended.
func ignoreGone(err error) error {
	var e *wire.Error
	if errors.As(err, &e) && (e.Code == wire.NotFound || e.Code == wire.SessionGone) {
		return nil
	}
	return err
}
