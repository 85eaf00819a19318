package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/broadcast"
	"github.com/sotto-edge/sotto/signaling/internal/question"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// broadcastName is the name of a broadcast's roster entry.
const broadcastName = "Broadcast"

// roomBroadcast serves the WHEP viewers of one room. Package broadcast selects their tracks, and a
// change of selection needs no renegotiation.
//
// Participants always know that they are watched: while there are viewers, the broadcast has an
// entry in the roster. Removing that entry disconnects the viewers and keeps new ones out for the
// rest of the meeting. A broadcast is either plaintext or that of an encrypted viewer link, whose
// entry also stays without viewers. The room's lock guards the state.
type roomBroadcast struct {
	room     *room
	state    broadcast.State
	audience *audience // nil without viewers or a viewer link
	link     roomViewerLink

	reportedViewers int64 // the number in the roster entry

	captioner roomCaptioner // like viewers, it only receives media
}

// audience is the viewers of one broadcast, from the first one's arrival to the last one's
// departure, with the goroutine that updates their subscriptions.
type audience struct {
	session *Session      // the roster entry
	refresh chan struct{} // holds one element when the selection may have changed
	quit    chan struct{} // closed to stop the goroutine
	done    chan struct{} // closed when it has stopped

	// Guarded by the room's lock.
	viewers   map[sfu.ParticipantID]*viewer
	revoked   bool     // a host has revoked its viewer link
	languages []string // of the captions, as the viewers last learned them

	announcedClosure wire.LinkClosure
	renewedAtMs      int64 // of the last removal after which the rejoin tokens were replaced

	questions audienceQuestions
}

// isEncrypted reports whether the audience is that of a viewer link.
func (a *audience) isEncrypted() bool {
	return e2eeformat.IsViewerLinkID(string(a.session.participant))
}

// viewer is one WHEP client.
type viewer struct {
	id            sfu.ParticipantID
	gone          chan struct{}
	audience      *audience
	credential    credential.Credential
	subscriptions broadcast.Subscriptions // owned by the audience's goroutine

	// Guarded by the room's lock.
	endpoint Endpoint // nil until it has joined the conference
	stream   *Stream  // the same
	ended    bool
	// source is the viewer's IPv4 address or IPv6 /64, and invalid on loopback.
	source    netip.Prefix
	connected bool // its media has connected at least once
	feed      viewerFeed
	asker     question.Asker
	reads     string // language of the captions that it receives; "" for none
}

func newAudience(sess *Session) *audience {
	return &audience{
		session: sess, refresh: make(chan struct{}, 1), quit: make(chan struct{}), done: make(chan struct{}),
		viewers: map[sfu.ParticipantID]*viewer{}, questions: audienceQuestions{room: sess.room},
	}
}

func newViewer(id sfu.ParticipantID) *viewer {
	return &viewer{id: id, gone: make(chan struct{}), subscriptions: broadcast.Subscriptions{}, asker: question.Asker{Since: time.Now()}}
}

func (b *roomBroadcast) newStream(v *viewer, e Endpoint, ice []wire.ICEServer) *Stream {
	return &Stream{room: b.room, id: string(v.id), ice: ice, endpoint: e, done: v.gone, close: func() { b.removeViewer(v) }}
}

// Watch adds a viewer to the room's broadcast and returns the answer to its offer.
func (s *Service) Watch(ctx context.Context, r StreamRequest) (*Stream, *sfu.Offer, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if r.Caller.Bearer != "" { // a reference alone admits no viewer, not even a local one
		r.Room = s.cfg.resolveReference(r.Room)
	}
	verify, link := s.cfg.Tokens.View, ""
	if e2eeformat.IsViewerToken(r.Caller.Bearer) {
		link = e2eeformat.HashViewerToken(r.Caller.Bearer)
		verify = func(_ context.Context, token, room string) (Principal, error) {
			return Principal{Room: room, Role: wire.RoleParticipant, ID: link}, new(LinkViewer).Find(s, room, token)
		}
	}
	p, ice, err := s.admitStream(ctx, &r, verify)
	if err != nil {
		return nil, nil, err
	}
	room, refusal := s.open(ctx, p.Room)
	if refusal != nil {
		return nil, nil, refusal
	}
	room.admission.rejoins.admitNewcomer(&p)
	if refusal := cmp.Or(room.admission.admitApplication(ctx, &p), permitRequest(p.application, &wire.Subscribe{})); refusal != nil {
		s.exit(room)
		return nil, nil, refusal
	}
	if refusal := s.counters.overload.checkJoin(ctx, room, p, "", true); refusal != nil {
		s.exit(room)
		return nil, nil, refusal
	}
	b := &room.broadcast
	v, refusal := b.addViewer(admissionRequest{way: wayView, principal: &p, link: link, earlier: viewerRejoins{room}.readToken(r.Rejoin, link)}, r.Remote)
	if refusal != nil {
		s.exit(room)
		return nil, nil, refusal
	}
	if link == "" {
		room.encryption.awaitPlaintext(ctx)
	}
	ctx, op, refusal := room.beginOperation(ctx)
	if refusal != nil {
		b.removeViewer(v)
		return nil, nil, refusal
	}
	defer op.End()
	endpoint, answer, err := s.joinMediaOffered(ctx, room.id, sfu.OfferedJoin{
		Participant: v.id, Offer: r.Offer, Standbys: room.meeting.currentStandbys(), Requires: b.streamVideo(),
	})
	if err != nil {
		b.removeViewer(v)
		return nil, nil, room.refuseJoin(err, "accept the offer")
	}
	stream := b.newStream(v, endpoint, ice)
	if !b.attachStream(v, stream) {
		b.closeEndpoint(v, endpoint)
		return nil, nil, room.refuseJoin(refuse(wire.RoomClosed, "the broadcast was ended", ""), "accept the offer")
	}
	s.counters.views.Add(1)
	s.log.Info("signaling: viewer joined", slog.String("room", room.id), slog.String("viewer", string(v.id)),
		slog.String("token", p.ID), slog.String("client", r.Client), slog.String("remote", r.Remote))
	return stream, answer, nil
}

// addViewer reserves a slot for a viewer, and starts the broadcast for the first one. On success
// the viewer owns the caller's reference to the room.
func (b *roomBroadcast) addViewer(q admissionRequest, remote string) (*viewer, *wire.Error) {
	s := b.room.svc
	if !b.room.retain() { // the reference of a new roster entry
		return nil, refuseMoved()
	}
	v := newViewer(sfu.ParticipantID(id.New("v_")))
	v.credential, v.source = q.principal.credential, ratelimit.SourceOf(remote)
	started, refusal := b.reserveSlot(v, q)
	if !started {
		s.exit(b.room)
	}
	if refusal != nil {
		return nil, refusal
	}
	s.viewers.Add(1)
	if started {
		s.register(v.audience.session)
		go b.updateViewers(v.audience) // stop waits for it
	}
	return v, nil
}

func (b *roomBroadcast) reserveSlot(v *viewer, q admissionRequest) (started bool, refusal *wire.Error) {
	r := b.room
	r.mu.Lock()
	defer r.mu.Unlock()
	answer := r.admission.decide(q)
	if answer.refusal != nil {
		return false, answer.refusal
	} else if answer.continues {
		v.credential.Admission = q.earlier.Admission
	}
	if started = b.audience == nil; started {
		sess := b.newRosterEntry()
		if refusal := r.encryption.addCause(string(sess.participant), wire.FallbackCause{Kind: wire.FallbackWHEP}); refusal != nil {
			return false, refusal
		}
		b.startAudience(sess)
	}
	b.audience.viewers[v.id], v.audience = v, b.audience
	return started, nil
}

// checkPlaintext returns the reason why the room admits no viewer without keys. The room's lock is held.
func (b *roomBroadcast) checkPlaintext() *wire.Error {
	r := b.room
	if r.encryption.percMeeting() != "" {
		return refusePERCMeeting()
	}
	if refusal := r.encryption.group.CheckCause(wire.FallbackWHEP); refusal != nil {
		return refusal
	}
	return r.admission.guard.checkCause(Principal{}, wire.FallbackWHEP)
}

func (b *roomBroadcast) newRosterEntry() *Session {
	p := Principal{Room: b.room.id, Role: wire.RoleParticipant, pass: Pass{Holder: id.New("h_")}}
	return newDirectSession(b.room, p, broadcastName, &StreamRequest{Client: "whep"})
}

// startAudience starts a broadcast and announces its roster entry. The room's lock is held.
func (b *roomBroadcast) startAudience(sess *Session) {
	r := b.room
	b.audience, b.reportedViewers = newAudience(sess), 0
	sess.broadcast, sess.seated = b.audience, true
	r.members[sess.participant] = sess
	r.seated = append(r.seated, sess)
	b.audience.announcedClosure = b.link.describeClosure(b.audience)
	sess.announceJoin()
}

// attachStream starts sending to a viewer. It reports false if the viewer was already removed.
func (b *roomBroadcast) attachStream(v *viewer, stream *Stream) bool {
	b.room.mu.Lock()
	defer b.room.mu.Unlock()
	if v.ended {
		return false
	}
	v.endpoint, v.stream = stream.endpoint, stream
	b.refreshProgram()
	return true
}

// refreshProgram schedules a new selection of tracks. The room's lock is held.
func (b *roomBroadcast) refreshProgram() {
	if b.audience == nil {
		return
	}
	select {
	case b.audience.refresh <- struct{}{}:
	default:
	}
}

// invalidateTracks schedules a new selection after the tracks' publisher has changed breakouts. The
// room's lock is held.
func (b *roomBroadcast) invalidateTracks(tracks []*wire.Track) {
	if b.audience == nil {
		return
	}
	for _, t := range tracks {
		b.state.Invalidate(t.ID)
	}
	b.refreshProgram()
}

// followTransport applies the new state of a viewer's transport. The room's lock is held.
func (b *roomBroadcast) followTransport(e sfu.Event) {
	switch v := b.findViewer(string(e.Participant)); {
	case v == nil:
	case e.State >= sfu.StateFailed:
		go b.removeViewer(v) // stop waits for it
	case e.State == sfu.StateConnected:
		v.connected = true
	}
}

// removeViewer disconnects a viewer, and ends a plaintext broadcast after the last one. Repeated calls
// return at once. The viewer stays in the audience until its resources are released, because stop
// waits only for the viewers listed there.
func (b *roomBroadcast) removeViewer(v *viewer) {
	r := b.room
	r.mu.Lock()
	if v.ended {
		r.mu.Unlock()
		return
	}
	v.ended = true
	v.audience.questions.noteDeparture(v)
	endpoint := v.endpoint
	v.endpoint = nil
	r.mu.Unlock()
	r.output.requestCheckpoint()
	if endpoint != nil && !r.departed.Load() {
		b.closeEndpoint(v, endpoint)
	}
	r.svc.viewers.Add(-1)
	r.svc.exit(r) // the roster entry still holds a reference
	r.mu.Lock()
	delete(v.audience.viewers, v.id)
	last := len(v.audience.viewers) == 0 && !v.audience.isEncrypted() && b.detachAudience(v.audience, false)
	r.mu.Unlock()
	if last {
		v.audience.session.end(ending{reason: wire.LeftLeave})
	}
	close(v.gone)
}

// detachAudience closes an audience to new viewers and reports whether it was the current one. With
// block set, a host has ended it: no new plaintext broadcast may start after a plaintext one. The room's lock is held.
func (b *roomBroadcast) detachAudience(a *audience, block bool) bool {
	if a == nil || a != b.audience {
		return false
	}
	b.audience = nil
	b.state.End(b.state.Blocked() || block && !a.isEncrypted())
	if a.isEncrypted() {
		b.link.noteEnd(a, block)
	}
	return true
}

// stop disconnects all viewers of an audience whose roster entry has ended, and waits for its
// goroutine.
func (b *roomBroadcast) stop(a *audience) {
	b.room.mu.Lock()
	viewers := slices.Collect(maps.Values(a.viewers))
	b.room.mu.Unlock()
	for _, v := range viewers {
		b.removeViewer(v)
		<-v.gone // another goroutine may be removing it
	}
	close(a.quit)
	<-a.done
}

func (b *roomBroadcast) closeEndpoint(v *viewer, e Endpoint) {
	if err := e.Close(); err != nil {
		b.room.log.Error("signaling: closing an endpoint failed", slog.String("viewer", string(v.id)), slog.Any("error", err))
	}
}

// updateViewers is the goroutine of an audience. It applies every new selection to all viewers, and
// keeps the summary current.
func (b *roomBroadcast) updateViewers(a *audience) {
	defer close(a.done)
	ticker := time.NewTicker(summaryInterval)
	defer ticker.Stop()
	for ticks := 0; ; {
		select {
		case <-a.quit:
			return
		case <-ticker.C:
			ticks++
			b.updateSummary(a, ticks)
			continue
		case <-a.refresh:
		}
		program, endpoints := b.selectProgram(a)
		for v, e := range endpoints {
			if err := v.applyProgram(e, program); err != nil && !b.room.departed.Load() {
				_ = b.room.svc.public(err, "update a viewer's subscriptions")
			}
		}
	}
}

// selectProgram returns the current selection and the endpoints of the viewers that receive it.
func (b *roomBroadcast) selectProgram(a *audience) (broadcast.Program, map[*viewer]Endpoint) {
	b.room.mu.Lock()
	defer b.room.mu.Unlock()
	if a != b.audience { // it is being stopped, and the state may belong to its successor
		return broadcast.Program{}, nil
	}
	endpoints := make(map[*viewer]Endpoint, len(a.viewers))
	for _, v := range a.viewers {
		if v.endpoint != nil {
			endpoints[v] = v.endpoint
		}
	}
	return b.state.SelectProgram(b.listPublishers()), endpoints
}

// listPublishers returns the participants of the main room. The room's lock is held.
func (b *roomBroadcast) listPublishers() (publishers []broadcast.Publisher) {
	for _, m := range b.room.seated {
		if m.breakoutID == mainRoom {
			publishers = append(publishers, broadcast.Publisher{
				ID: string(m.participant), Host: m.principal.Role == wire.RoleHost, Tracks: b.room.encryption.fallback.listBroadcastTracks(m),
				Stream: m.direct || m.principal.isIngest() && m.principal.telephone.sponsor == "",
			})
		}
	}
	return publishers
}

// streamVideo returns the video track of the WHIP stream that viewers receive, if there is one.
func (b *roomBroadcast) streamVideo() sfu.TrackID {
	b.room.mu.Lock()
	defer b.room.mu.Unlock()
	return sfu.TrackID(broadcast.StreamVideo(b.listPublishers()))
}

// applyProgram subscribes the viewer to the program's tracks and to no others.
func (v *viewer) applyProgram(e Endpoint, program broadcast.Program) error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	unsubscribe, subscribe := v.subscriptions.Reconcile(program)
	if len(unsubscribe) > 0 {
		if err := e.Unsubscribe(ctx, roomgate.NoOperation, trackIDs(unsubscribe)); err != nil {
			return ignoreGone(err)
		}
	}
	for _, track := range subscribe {
		id := sfu.TrackID(track)
		if track == program.Video { // before subscribing, so that the video starts at full resolution
			if err := e.SetViews(ctx, roomgate.NoOperation, []sfu.View{{Track: id, Width: 1920, Height: 1080, Pinned: true}}); err != nil {
				return ignoreGone(err)
			}
		}
		if err := ignoreGone(e.Subscribe(ctx, roomgate.NoOperation, []sfu.TrackID{id})); err != nil {
			return err
		}
		v.subscriptions[track] = true
	}
	return nil
}
