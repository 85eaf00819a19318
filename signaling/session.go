package signaling

import (
	"cmp"
	"context"
	"crypto/sha256"
	"log/slog"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/system/gcdefer"
	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/rules"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// requestTimeout bounds what one request may take of the media side. Requests are not cut when their connection breaks: the
// client asks for their reply when it comes back.
const requestTimeout = 10 * time.Second

// costlyJoinSize is the size of a meeting from which collecting the garbage of joins would take a third of their CPU time.
const costlyJoinSize = 64

// Session is one participant's signaling session, from join to leave, across any number of
// connections. It owns the identity, the event log and the reply cache; media belongs to its
// mediaSession, and everything shared between participants to the room.
type Session struct {
	svc                *Service
	room               *room
	id                 string
	participant        sfu.ParticipantID
	client             string
	resume             [sha256.Size]byte // hash of the resume token
	transientReactions bool              // the client has declared them
	direct             bool              // has no signaling connection: the client made the offer
	broadcast          *audience         // set if this is the roster entry of a broadcast
	since              time.Time
	limiter            *rate.Limiter
	roomEventLimiter   *rate.Limiter
	turn               chan struct{} // semaphore: one request at a time, across connections
	gone               chan struct{} // closed when the session has released all resources
	media              mediaSession

	// Guarded by the room's lock.
	principal  Principal
	name       string
	breakoutID string
	captions   sessionCaptions
	batching   sessionBatching
	rules      sessionRules

	resumeID   int64 // of the latest resume that succeeded
	tokens     sessionTokens
	isEnding   bool // it is ending the meeting, and its reply is not queued yet
	isSentBack bool // a host has sent it back to the audience, and the next sweep ends it

	seated  bool
	ended   bool
	link    *Link // nil while disconnected
	remote  string
	expiry  *resumeWait // nil while connected
	absence int         // incremented on every disconnect and resume
	events  eventLog
	replies replyCache
	backlog budget.Excess // of events and replies
}

// newSession returns a session that is not yet a member of the room.
func newSession(r *room, p Principal, name, client, remote string) *Session {
	cfg := &r.svc.cfg
	sess := &Session{
		svc: r.svc, room: r, id: newSessionID(r.id), participant: sfu.ParticipantID(id.New("p_")),
		principal: p, name: name, client: client, remote: remote, since: time.Now(),
		limiter:          rate.NewLimiter(rate.Limit(cfg.RequestsPerSecond), cfg.RequestBurst),
		roomEventLimiter: rate.NewLimiter(roomEventsPerSecond, roomEventBurst),
		turn:             make(chan struct{}, 1), gone: make(chan struct{}),
		events: eventLog{events: 2 * cfg.QueuedEvents},
	}
	sess.captions.sess = sess
	sess.media = mediaSession{session: sess, room: r, changing: make(chan struct{}, 1)}
	return sess
}

// ending says how a session ends.
type ending struct {
	reason  wire.LeftReason
	final   wire.Event // the last thing its own client is told; nil: nothing
	code    int        // the connection is closed with
	text    string
	absence int // not 0: only while this absence lasts, so not if the client has come back

	forGood  bool // its user has left, and not its page
	resuming bool // a new session continues the telephone's call
}

// join takes a seat for the link. On success the reply is queued; otherwise nothing is left of the attempt.
func (s *Service) join(ctx context.Context, l *Link, reqID int64, r *wire.Join) (refusal *wire.Error) {
	if r.Version != wire.Version {
		return wrongVersion()
	}
	if r.PERC != "" && r.E2EE != 0 {
		return refuse(wire.BadRequest, "fields perc and e2ee exclude each other", "")
	}
	name, refusal := normalizeOptionalName(r.Name)
	if refusal != nil {
		return refusal
	}
	publish, refusal := publications(r.Publish, nil)
	if refusal != nil {
		return refusal
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer func() { refusal = explainTimeout(ctx, refusal) }()
	p, room, refusal := s.authenticate(ctx, r.Token, r.Pass, r.Rejoin)
	if refusal != nil {
		return refusal
	}
	if refusal := cmp.Or(p.requireName(name), permitRequest(p.application, r)); refusal != nil {
		s.exit(room)
		return refusal
	}
	p.callMember, p.wrapsV2, p.decodesAV1 = r.CallMember, declaresViewersV2(r), declaresAV1(r)
	p.resumesRecording = declaresRecordingResumption(r)
	p.lacksViewerCaptions = lacksViewerCaptions(r)
	p.resumeAdmission(room, r)
	if p.telephone.is || p.rejoined {
		p.resumption.replacing = endPreviousSessions(room, p)
	}
	room.applicationCalls.yieldTo(ctx, p)
	terms, refusal := s.terms(ctx, room, p)
	if refusal == nil {
		refusal = room.broadcast.link.checkClient(r)
	}
	if refusal != nil {
		s.exit(room)
		return refusal
	}
	if p.Name != "" {
		name = p.Name
	}
	if p.isCaptionsConnector() {
		r.Client = wire.ConnectorCaptions
	} else if p.isStreamOut() {
		r.Client = "stream" // which tells it from the participants in the admin API
	}
	if refusal := s.counters.overload.checkJoin(ctx, room, p, l.entryNode, r.Data && terms.data || r.PERC != ""); refusal != nil {
		s.exit(room)
		return refusal
	}
	room.vacancy.yieldTo(ctx, p)
	sess := newSession(room, p, name, r.Client, l.remote)
	sess.transientReactions, sess.batching.declared = r.TransientReactions, r.Batches
	terms.secret = s.cfg.issueResumeToken(sess.id, terms.bound)
	sess.resume, sess.media.dataAllowed = sha256.Sum256([]byte(terms.secret)), terms.data
	terms.e2ee = r.E2EE == wire.E2EEVersion
	cause := wire.FallbackClient
	if p.telephone.is {
		if !terms.e2ee && (!p.isStreaming() || p.telephone.sponsor != "") {
			s.exit(room)
			return refuse(wire.BadRequest, "a telephone must declare e2ee", "")
		}
		terms.e2ee, cause = p.telephone.sponsor != "", p.selectFallback()
	}
	if terms.e2ee || r.PERC != "" {
		cause = ""
	}
	if cause != "" && r.Unencrypted {
		room.admission.guard.approveHost(p)
	}
	if refusal := sess.reserve(cause, r.PERC); refusal != nil {
		s.exit(room)
		return refusal
	}
	if cause != "" {
		room.encryption.awaitPlaintext(ctx)
	}
	ctx, op, refusal := room.beginOperation(ctx)
	if refusal != nil {
		sess.end(ending{})
		return refusal
	}
	defer op.End()
	if r.Data && sess.media.dataAllowed {
		sess.media.data = wire.DataOpen
	}
	muted := sess.media.restrictJoin(publish, p.rejoined && r.Rejoin || p.resumption.replacing)
	endpoint, err := s.joinMedia(ctx, op, room.id, l.entryNode, sfu.JoinOptions{
		Participant: sess.participant, Label: name, Publish: publish, Data: sess.media.data != "", PassThrough: r.PERC != "",
		Standbys: room.meeting.currentStandbys(), TransportKey: p.telephone.selectTransportKey(r),
	})
	if err != nil {
		sess.end(ending{})
		return room.refuseJoin(err, "join the conference")
	}
	ids, err := endpoint.Tracks(ctx)
	if err != nil {
		sess.media.closeEndpoint(endpoint)
		sess.end(ending{})
		return room.refuseJoin(err, "join the conference")
	}
	s.register(sess)
	if !sess.sit(l, reqID, endpoint, publish, ids, terms) {
		sess.media.closeEndpoint(endpoint)
		sess.end(ending{})
		<-sess.gone
		s.unregister(sess)
		return room.refuseEntry(sess)
	}
	l.session = sess
	s.joined(l)
	room.admission.merge.noteCut()
	sess.media.reportMuted(muted)
	_ = sess.media.enforceRules(ctx, op, "") // they may have changed meanwhile; every sweep repeats it
	room.breakouts.restoreAssignment(ctx, op, sess)
	replaceExcluded(sess)
	s.counters.joins.Add(1)
	s.log.Info("signaling: participant joined", slog.String("room", room.id), slog.String("participant", string(sess.participant)),
		slog.String("role", string(p.Role)), slog.String("token", p.ID), slog.String("client", r.Client), slog.String("remote", l.remote))
	return nil
}

// authenticate verifies a join token and an optional rejoin token. On success the caller holds a
// reference to the room.
func (s *Service) authenticate(ctx context.Context, token, pass string, automatic bool) (Principal, *room, *wire.Error) {
	p, err := s.cfg.Tokens.Seat(ctx, token)
	if err != nil {
		return p, nil, s.public(err, "verify the token")
	}
	if refusal := p.checkLineages(ctx, s.cfg.Grants); refusal != nil {
		return p, nil, refusal
	}
	if p.Room, err = s.cfg.Rooms.Lookup(ctx, p.Room); err != nil {
		return p, nil, s.public(err, "look up the room")
	}
	r, refusal := s.open(ctx, p.Room)
	if refusal != nil {
		return p, nil, refusal
	}
	if r.admission.owner.isCanceled() { // Lookup cannot tell while the database is unavailable
		refusal = errRoomCanceled
	} else if refusal = r.applicationCalls.completePrincipal(&p); refusal == nil {
		refusal = r.admission.rejoins.applyRejoinToken(ctx, &p, pass, automatic)
	}
	if refusal == nil {
		refusal = r.admission.admitApplication(ctx, &p)
	}
	if refusal == nil && p.telephone.is {
		p.telephone, refusal = findSponsor(r, p, pass != "")
	}
	if refusal != nil {
		s.exit(r)
		return p, nil, refusal
	}
	r.admission.rejoins.inheritStarter(&p)
	if err = s.cfg.Policy.Join(ctx, p); err != nil {
		s.exit(r)
		return p, nil, s.public(err, "check the permission to join")
	}
	if p.Role == wire.RoleHost {
		if refusal := r.encryption.admitHost(ctx, roomgate.NoOperation, p); refusal != nil {
			s.exit(r)
			return p, nil, refusal
		}
	}
	return p, r, nil
}

// terms is what a new seat comes with.
type terms struct {
	secret string // that resume needs
	pass   rejoinToken
	bound  credential.Credential // of the rejoin token
	ice    []wire.ICEServer
	data   bool // may have data channels
	e2ee   bool // supports end-to-end encryption
}

func (s *Service) terms(ctx context.Context, r *room, p Principal) (t terms, refusal *wire.Error) {
	var err error
	if t.data, err = s.cfg.allowsData(ctx, p); err != nil {
		return t, s.public(err, "check the permission to use data channels")
	}
	if t.ice, err = s.cfg.ICE.For(ctx, p); err != nil {
		return t, s.public(err, "find ICE servers")
	}
	r.mu.Lock()
	t.bound = r.admission.access.bind(p.credential)
	r.mu.Unlock()
	if t.pass, err = r.admission.successions.issueToken(ctx, p.pass, p.credential); err != nil {
		return t, s.public(err, "issue a rejoin token")
	}
	return t, nil
}

func wrongVersion() *wire.Error {
	return refuse(wire.UnsupportedVersion, "this server supports only protocol version 1", "reload the page or update the client")
}

// reserve counts the session as a member of the room while the SFU is asked. A session that needs
// plaintext names the kind of fallback that it causes.
func (sess *Session) reserve(cause wire.FallbackKind, percResource string) *wire.Error {
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if v := r.admission.decide(admissionRequest{way: wayJoin, principal: &sess.principal, fallback: cause, perc: percResource}); v.refusal != nil {
		return v.refusal
	}
	r.members[sess.participant], r.encryption.percResource = sess, percResource
	sess.name = cmp.Or(r.names.find(&sess.principal), sess.name)
	sess.media.unconnected = !sess.principal.telephone.is // a gateway's calls may share a transport
	if cause != "" {
		return r.encryption.addCause(string(sess.participant), wire.FallbackCause{Kind: cause, Name: sess.name})
	}
	return nil
}

// sit makes the reserved seat a taken one: from here on the session is told of everything. It fails when the session was ended
// meanwhile.
func (sess *Session) sit(l *Link, reqID int64, endpoint Endpoint, publish []sfu.Publish, ids map[sfu.Source]sfu.TrackID, t terms) bool {
	r := sess.room
	hasWhiteboard := r.chat.whiteboards.isEnabled()
	r.mu.Lock()
	defer r.mu.Unlock()
	if sess.ended || r.departed.Load() {
		return false
	}
	isListed := sess.principal.credential.Admission.IsOnStage() || sess.principal.getCallKey() != ""
	if isListed && r.admission.decide(r.admission.sweeper.newStayRequest(sess)).refusal != nil {
		return false // the invitation or call has ended since the place was reserved
	}
	if len(r.seated) >= costlyJoinSize {
		gcdefer.Relax()
	}
	r.lobby.decisions.RemoveHolder(sess.principal.Person())
	sess.media.endpoint, sess.seated, sess.link = endpoint, true, l
	sess.tokens.noteJoin(sess.principal, t.pass)
	ok := &wire.JoinOK{
		Version: wire.Version, Session: sess.id, ResumeToken: t.secret, Participant: string(sess.participant), Role: sess.principal.Role,
		Room: r.id, Limits: sess.svc.cfg.limits(), ICEServers: t.ice,
		ResumeWindowMs: int(sess.svc.cfg.ResumeWindow / time.Millisecond), HeartbeatMs: int(sess.svc.cfg.Heartbeat / time.Millisecond),
		Recording: r.recording, CanRecord: sess.svc.cfg.Recorder != nil, RecordingSpaceLow: sess.svc.cfg.Recorder != nil && sess.svc.recordingSpaceLow.Load(),
		Pass: t.pass.text, Metadata: r.metadata,
		Encryption: r.encryption.group.State(), PERC: r.encryption.percMeeting() != "", Guard: r.admission.guard.describe(),
		AdmittedBy: sess.principal.telephone.sponsor, Admission: sess.principal.telephone.admission,
	}
	if id.FormatReference(r.id) != "" {
		ok.Limits.ViewerLinkVersion = 2
	}
	if t.e2ee {
		r.encryption.join(sess)
	}
	if sess.principal.Role == wire.RoleHost {
		ok.Knocks = r.lobby.queue.Knockers()
	}
	if sess.principal.application != nil {
		ok.Permissions = r.applicationCalls.describePermissions(sess.principal)
	}
	ok.Rules = rules.Change{Impose: r.rules.findRoomRules()}.Describe()
	if hasWhiteboard {
		ok.Limits.WhiteboardBytes = maxWhiteboardBytes
	}
	if !sess.media.dataAllowed {
		ok.Limits.DataBytes = 0
	}
	for _, p := range publish {
		sess.media.addTrack(newTrack(ids[p.Source], p))
		ok.Tracks = append(ok.Tracks, wire.OwnTrack{Source: wire.Source(p.Source), Track: string(ids[p.Source])})
	}
	r.seated = append(r.seated, sess)
	sess.arrived()
	r.broadcast.refreshProgram()
	r.lobby.updateHosted()
	ok.Door, ok.Breakouts = r.admission.describePolicy(), r.breakouts.describeTo(sess)
	ok.Breakouts.Assigned = r.breakouts.set.Assignment(sess.principal.Person()) // a joining host also needs to know whether a move follows
	l.attach(r)
	sendJoinOK(sess, reqID, ok)
	early, _ := sess.events.after(0) // the first offer may have been quicker
	l.replay(early)
	r.report(sess.breakoutID, sess, &wire.Joined{Participant: sess.describe(), Resumed: sess.principal.resumption.replacing})
	r.breakouts.reportMember(sess, nil)
	sess.media.announceTracks(sess.media.tracks, true)
	if who := r.speakers[sess.breakoutID]; who != "" {
		sess.sendEvent(&wire.Speaker{Participant: who})
	}
	sendUnrecorded(sess)
	r.stage.noteArrival(sess)
	return true
}

func (sess *Session) takeOver(l *Link, reqID, lastSeq int64) (old *Link, missed int, refusal *wire.Error) {
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.departed.Load() {
		return nil, 0, refuseMoved()
	}
	if sess.ended {
		return nil, 0, sessionGone()
	}
	// Request IDs grow, so the client has abandoned this attempt. Only one that counts per connection sends ID 1.
	if 1 < reqID && reqID < sess.resumeID {
		return nil, 0, refuse(wire.Conflict, "a later attempt has resumed the session", "use increasing request ids")
	}
	if lastSeq < 0 || lastSeq > sess.events.last {
		return nil, 0, refuse(wire.BadRequest, "field lastSeq: no such event was sent", "use the seq of the last event of this session")
	}
	frames, ok := sess.events.after(lastSeq)
	if !ok {
		return nil, 0, sessionGone()
	}
	old, sess.link, sess.remote = sess.link, l, l.remote
	sess.resumeID = reqID
	r.admission.successions.acknowledge(sess, lastSeq)
	shownAbsent := sess.expiry != nil && !sess.expiry.hidden
	if sess.expiry != nil {
		sess.expiry.stop() // if it has fired, the next lines stop it
		sess.expiry = nil
		sess.absence++
	}
	l.attach(r)
	l.reply(reqID, &wire.ResumeOK{Session: sess.id, Seq: sess.events.last, Standing: sess.media.standing.terms.isActive()})
	l.replay(frames)
	if shownAbsent {
		sess.report(&wire.Updated{Participant: sess.describe()})
		r.encryption.setConnected(sess, true)
	}
	return old, len(frames), nil
}

// detach notes that a link is gone. If it was the session's, the seat waits for the next one.
func (sess *Session) detach(l *Link) {
	r := sess.room
	r.mu.Lock()
	defer r.mu.Unlock()
	if sess.link != l || sess.ended {
		return
	}
	sess.link = nil
	sess.expiry = &resumeWait{deadline: time.Now().Add(sess.svc.cfg.ResumeWindow)}
	sess.expiry.showDisconnected(sess)
}

// end gives the seat up: the others are told, the connection is closed, the endpoint too. The first call counts; later ones return
// at once.
func (sess *Session) end(how ending) {
	r := sess.room
	r.mu.Lock()
	if sess.ended || how.absence != 0 && how.absence != sess.absence {
		r.mu.Unlock()
		return
	}
	if how.final != nil {
		sess.sendEvent(how.final)
	}
	sess.ended = true
	sess.discardBacklog()
	link, endpoint, seated := sess.link, sess.media.endpoint, sess.seated
	if r.departed.Load() { // the session goes on elsewhere, and with it any endpoint on a third node
		endpoint, seated, how.reason = nil, false, ""
	}
	sess.expiry.stop()
	sess.link, sess.media.endpoint, sess.expiry = nil, nil, nil
	r.unseat(sess, how)
	r.broadcast.detachAudience(sess.broadcast, how.final != nil) // a final event means removal
	r.broadcast.refreshProgram()
	r.mu.Unlock()

	r.attendance.applyRetention()
	r.vacancy.apply()
	r.output.requestCheckpoint()
	if how.reason == wire.LeftExpired {
		sess.svc.counters.expired.Add(1)
	}
	if link != nil {
		link.shut(how.code, how.text)
	}
	if endpoint != nil {
		sess.media.closeEndpoint(endpoint)
	}
	if sess.broadcast != nil {
		r.broadcast.stop(sess.broadcast)
	}
	if seated {
		sess.svc.log.Info("signaling: participant left", slog.String("room", r.id), slog.String("participant", string(sess.participant)),
			slog.String("reason", string(how.reason)), slog.Duration("after", time.Since(sess.since).Round(time.Second)))
	}
	sess.svc.exit(r)
	sess.svc.unregister(sess)
	close(sess.gone)
}

// report sends an event to the session's breakout, the session included, and keeps the hosts in other
// breakouts informed. The room's lock is held.
func (sess *Session) report(e wire.Event) {
	sess.room.report(sess.breakoutID, nil, e)
	switch e := e.(type) {
	case *wire.Updated, *wire.TrackAdded, *wire.TrackRemoved:
		sess.room.breakouts.reportMember(sess, nil)
	case *wire.Left:
		sess.room.breakouts.reportMember(sess, e)
	}
}

// announceJoin sends the joined event to the other participants. The room's lock is held.
func (sess *Session) announceJoin() {
	sess.room.report(sess.breakoutID, sess, &wire.Joined{Participant: sess.describe()})
	sess.room.breakouts.reportMember(sess, nil)
	sess.media.announceTracks(sess.media.tracks, false)
}

// emit is sendEvent for callers that do not hold the room's lock.
func (sess *Session) emit(e wire.Event) {
	sess.room.mu.Lock()
	defer sess.room.mu.Unlock()
	sess.sendEvent(e)
}

// sendEvent sends an event to the session's client. The room's lock is held.
func (sess *Session) sendEvent(e wire.Event) {
	if body, ok := sess.room.encode(e); ok {
		sess.enqueueOwnEvent(body, true, body.Len())
	}
}

// enqueueEvent numbers an event and queues it; with now set, the queue is flushed. The room's lock
// is held.
func (sess *Session) enqueueEvent(b wire.Body, now bool) { sess.enqueueOwnEvent(b, now, 0) }

// enqueueOwnEvent is enqueueEvent for an event that does not go to the whole room. The session accounts
// for ownBytes of it.
func (sess *Session) enqueueOwnEvent(b wire.Body, now bool, ownBytes int) {
	if sess.ended || sess.direct || sess.room.departed.Load() {
		return
	}
	sess.room.batch.flushSession(sess)
	seq := sess.events.add(b, ownBytes)
	sess.chargeBacklog()
	if sess.link != nil {
		sess.link.pushEvent(queuedFrame{event: b, seq: seq, ownBytes: ownBytes}, now)
	}
}

// describe returns the session as the others see it. The room's lock is held.
func (sess *Session) describe() wire.Participant {
	signals := sess.room.reactions.board.Signals(string(sess.participant))
	status := sess.rules.announced
	p := wire.Participant{
		ID: string(sess.participant), Name: sess.name, Role: sess.principal.Role,
		Connected: sess.link != nil || sess.direct || sess.expiry != nil && sess.expiry.hidden,
		Broadcast: sess.broadcast != nil,
		Encoder:   sess.broadcast == nil && sess.isEncoder(),
		OnStage:   sess.principal.credential.Admission.IsOnStage(),
		Tracks:    make([]wire.Track, 0, len(sess.media.tracks)), Data: sess.media.data,
		Hand: signals.HandRaisedAt, Spotlight: signals.Spotlight, Quiet: status.isQuiet, Rules: status.own.Describe(), Captions: slices.Clone(sess.captions.languages),
		Domain: sess.principal.Domain, Metadata: sess.principal.Metadata, Telephone: sess.principal.telephone.is,
		Withheld: sess.room.encryption.fallback.withheld[sess], Subject: sess.principal.getSubject(), ArchivesSince: sess.room.chat.archivers[sess],
		Colleague: sess.room.admission.getColleagueRules().includes(sess.principal.Account, sess.principal.Domain), CallMember: sess.principal.callMember,
		Authenticated: sess.principal.isAuthenticatedTelephone(), Video: sess.media.video.report, ReadsCaptions: sess.captions.reads != "",
		NonMember: sess.room.admission.owner.isOutsider(&sess.principal), DecodesAV1: sess.principal.decodesAV1,
	}
	p.LacksViewerCaptions = sess.principal.lacksViewerCaptions && len(p.Captions) > 0
	if sess.broadcast != nil {
		p.Viewers, p.ClosedBy = int(sess.room.broadcast.reportedViewers), sess.room.broadcast.link.describeClosure(sess.broadcast)
	}
	p.NameAssigned = sess.room.names.find(&sess.principal) != ""
	if sess.principal.telephone.sponsor != "" {
		p.Connector = wire.ConnectorTelephone
	}
	if sess.principal.isCaptionsConnector() {
		p.Telephone, p.Connector, p.Recognizer = false, wire.ConnectorCaptions, sess.room.broadcast.captioner.recognizer
	} else if sess.principal.isStreaming() {
		describeStreaming(&p, sess.principal)
	}
	for _, t := range sess.media.tracks {
		p.Tracks = append(p.Tracks, *t)
	}
	return p
}

// update calls change with the room's lock held, and announces the participant's new state if
// change reports true.
func (sess *Session) update(change func() bool) {
	sess.room.mu.Lock()
	defer sess.room.mu.Unlock()
	if !sess.ended && change() {
		sess.room.attendance.updateSession(sess)
		sess.report(&wire.Updated{Participant: sess.describe()})
	}
}

// currentPrincipal returns a copy of the principal, whose role a host may change at any time.
func (sess *Session) currentPrincipal() Principal {
	sess.room.mu.Lock()
	defer sess.room.mu.Unlock()
	return sess.principal
}
