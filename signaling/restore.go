package signaling

import (
	"bytes"
	"context"
	"encoding/binary"
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// resumeGrace is how long after a takeover a session is shown as connected without a connection.
	resumeGrace = 5 * time.Second
	// groupExtension is added to the MLS deadlines at a takeover, for the clients to resume.
	groupExtension = 2 * time.Second
)

// restoration builds a room from a checkpoint and the endpoints of its activated conference.
//
// The checkpoint may have caught a join or a departure halfway. Endpoints without a session are
// closed, and sessions without an endpoint end.
type restoration struct {
	room      *room
	state     *roomState
	endpoints map[sfu.ParticipantID]Endpoint // those that no session or viewer has taken
	bodies    []wire.Body
	streams   []*Stream
	lost      []*Session // to be ended
	audience  *audience  // nil without a broadcast
}

// newRestoration builds the room, with one reference for the caller. No timer runs yet.
func newRestoration(s *Service, id string, st *roomState, endpoints map[sfu.ParticipantID]Endpoint) *restoration {
	r := newRoom(s, id)
	x := &restoration{room: r, state: st, endpoints: maps.Clone(endpoints), bodies: make([]wire.Body, len(st.bodies))}
	for i, b := range st.bodies {
		x.bodies[i] = wire.NewBody(bytes.Clone(b)) // copied, so that one event does not keep the whole checkpoint in memory
	}
	r.vacancy.holdsRecording = true // see Standby.activate
	r.closed, r.recording, r.metadata = st.closed, st.recording, st.metadata
	if st.admission != nil {
		r.admission.loaded = true
		r.admission.applyPolicy(*st.admission)
	}
	r.lobby.queue, r.lobby.decisions = st.lobby, st.decisions
	r.chat.log = st.chat
	r.reactions.board, r.breakouts.set, r.broadcast.state = st.reactions, st.breakouts, st.broadcast
	for i := range st.sessions {
		x.restoreSession(&st.sessions[i])
	}
	x.restoreViewers()
	x.restoreGroup()
	maps.Copy(r.speakers, st.speakers)
	st.fields.restore(r)
	r.rules.restore()
	x.lost = append(x.lost, r.broadcast.link.finishRestore()...)
	r.users = 1 + len(r.seated) + r.lobby.queue.Len()
	if x.audience != nil {
		r.users += len(x.audience.viewers)
	}
	if r.encryption.connector != nil {
		r.users++
	}
	for _, sess := range r.seated {
		s.register(sess)
	}
	if x.audience != nil {
		s.viewers.Add(int64(len(x.audience.viewers)))
		go r.broadcast.updateViewers(x.audience) // stop waits for it
	}
	return x
}

func (x *restoration) takeEndpoint(p sfu.ParticipantID) Endpoint {
	e := x.endpoints[p]
	delete(x.endpoints, p)
	return e
}

func (x *restoration) restoreSession(s *sessionState) {
	r := x.room
	sess := newSession(r, s.principal, s.name, s.client, s.remote)
	sess.id, sess.participant, sess.resume, sess.since = s.id, s.participant, s.resume, s.since
	sess.direct, sess.breakoutID, sess.captions.languages, sess.captions.reads, sess.seated = s.direct, s.breakoutID, s.languages, s.reads, true
	m := &sess.media
	m.dataAllowed, m.data, m.offer, m.offerSeq, m.answered = s.dataAllowed, s.data, s.offer, s.offerSeq, s.answered
	for _, t := range s.tracks {
		m.addTrack(&t)
	}
	x.restoreLog(sess, &s.log)
	r.members[sess.participant] = sess
	r.seated = append(r.seated, sess)
	if s.broadcast {
		x.audience = newAudience(sess)
		sess.broadcast, r.broadcast.audience = x.audience, x.audience
		return
	}
	if !s.direct {
		sess.expiry = &resumeWait{deadline: s.expires, hidden: s.expires.IsZero()}
	}
	switch m.endpoint = x.takeEndpoint(sess.participant); {
	case m.endpoint == nil, s.direct && len(s.stream) == 0: // the latter's client has not got its answer
		x.lost = append(x.lost, sess)
	case s.direct:
		m.stream = newIngestStream(sess, m.endpoint, nil)
		m.stream.state = bytes.Clone(s.stream)
		x.streams = append(x.streams, m.stream)
	}
}

func (x *restoration) restoreLog(sess *Session, l *logState) {
	for rest := l.events; len(rest) > 0; {
		i, n := binary.Uvarint(rest)
		sess.events.add(x.bodies[i], 0)
		rest = rest[n:]
	}
	sess.events.last, sess.events.step, sess.events.stepSeq = l.lastSeq, l.step, l.stepSeq
	sess.replies.forgotten = l.forgotten
	for _, r := range l.replies {
		if sess.replies.frames[r.id] == nil {
			sess.replies.add(r.id, r.after, bytes.Clone(r.frame))
		}
	}
}

func (x *restoration) restoreViewers() {
	b := &x.room.broadcast
	for _, s := range x.state.viewers {
		if len(s.stream) == 0 || x.endpoints[s.id] == nil {
			continue
		}
		v := newViewer(s.id)
		v.audience, v.endpoint = x.audience, x.takeEndpoint(s.id)
		v.connected = true // or its transport fails soon
		for track := range x.room.owners {
			v.subscriptions.MarkUnknown(track)
		}
		v.stream = b.newStream(v, v.endpoint, nil)
		v.stream.state = bytes.Clone(s.stream)
		x.audience.viewers[v.id] = v
		x.streams = append(x.streams, v.stream)
	}
	if x.audience != nil && len(x.audience.viewers) == 0 && !x.audience.isEncrypted() {
		x.lost = append(x.lost, x.audience.session)
	}
}

func (x *restoration) restoreGroup() {
	r, e := x.room, &x.room.encryption
	if e.group = x.state.group; e.group == nil {
		return
	}
	for _, id := range e.group.Members() {
		if sess := r.members[sfu.ParticipantID(id)]; sess != nil {
			e.capable[id] = sess
		}
	}
	// Other causes belong to joins and recordings that had not started; their clients ask again.
	group.Resume(e.group, e, groupExtension, func(cause string) bool {
		return r.members[sfu.ParticipantID(cause)] != nil || cause == recordingCause && r.recording.Active
	})
	if s := x.state.connector; s != nil {
		e.connector = newConnector(r, ConnectorAssignment{Room: r.id, Participant: s.participant, Sponsor: s.sponsor})
		if e.connector.recording = s.recording; s.dismissed {
			e.connector.dismiss()
		}
	}
}

// resume starts the timers of the room, which is visible by now, and clears away what the
// checkpoint caught halfway.
func (x *restoration) resume(now time.Time) {
	r := x.room
	r.mu.Lock()
	for _, sess := range r.seated {
		if w := sess.expiry; w != nil && w.timer == nil {
			if w.hidden {
				w.deadline = now.Add(resumeWindowAfterMove(sess))
			}
			w.start(sess)
		}
		sess.media.startStanding()
	}
	r.lobby.awaitDetached()
	r.admission.access.startTimer()
	if r.admission.loaded { // the previous owner may have stored a removal after its last checkpoint, or not at all
		r.admission.removals.saveLater()
	}
	access := &r.admission.access
	ended := r.closed && access.loaded && access.meeting.phase == meetingOver
	if ended {
		r.svc.access.saveMeeting(r.id, access.meeting)
	}
	r.breakouts.setDeadline(r.breakouts.set.Deadline())
	r.broadcast.refreshProgram()
	if e := &r.encryption; e.group != nil {
		if c := e.connector; c != nil {
			c.reattach()
		}
		e.group.Advance(now)
		e.fallback.startPolling()
		e.schedule()
	}
	r.mu.Unlock()

	if ended {
		r.admission.removals.keepUntilStored()
		r.dismissAll(context.Background(), roomgate.NoOperation)
	} else if x.state.closed {
		r.close(context.Background())
	}
	for _, sess := range x.lost {
		sess.end(ending{reason: wire.LeftError, code: wire.CloseExpired, text: "media was lost"})
	}
	r.vacancy.apply()
	for _, p := range slices.Sorted(maps.Keys(x.endpoints)) {
		if err := x.endpoints[p].Close(); err != nil {
			_ = r.svc.public(err, "close an endpoint without a session")
		}
	}
}

// resumeWindowAfterMove is short for a client that has answered no offer: it has no media to lose,
// and if its join.ok was lost it has joined again already. The room's lock is held.
func resumeWindowAfterMove(sess *Session) time.Duration {
	if m := &sess.media; m.offer == nil || m.offer.Number == 1 && !m.answered {
		return min(resumeGrace, sess.svc.cfg.ResumeWindow)
	}
	return sess.svc.cfg.ResumeWindow
}

// resumeWait is the wait of a session without a connection for its client.
type resumeWait struct {
	deadline time.Time
	timer    *time.Timer
	hidden   bool // the roster still shows the session as connected
}

// start sets the timer. The room's lock is held.
func (w *resumeWait) start(sess *Session) {
	r := sess.room
	sess.absence++
	absence := sess.absence
	if !w.hidden {
		w.timer = time.AfterFunc(time.Until(w.deadline), func() { sess.end(ending{reason: wire.LeftExpired, absence: absence}) })
		return
	}
	w.timer = time.AfterFunc(min(resumeGrace, time.Until(w.deadline)), func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if sess.expiry == w {
			w.showDisconnected(sess)
		}
	})
}

// showDisconnected announces the absence and waits for the deadline. The room's lock is held.
func (w *resumeWait) showDisconnected(sess *Session) {
	w.hidden = false
	w.start(sess)
	sess.room.encryption.setConnected(sess, false)
	sess.report(&wire.Updated{Participant: sess.describe()})
}

// stop cancels the timer. The room's lock is held.
func (w *resumeWait) stop() {
	if w != nil && w.timer != nil {
		w.timer.Stop()
	}
}
