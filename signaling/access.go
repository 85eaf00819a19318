package signaling

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// sweepInterval is how often the credentials in a meeting are checked again, from memory.
const sweepInterval = 500 * time.Millisecond

// roomAccess ends the credentials of one room, and the sessions that were opened with them. The
// room's lock guards the state. Methods with a context take it; callers of the others hold it.
type roomAccess struct {
	room *room

	accessRecord
	loaded bool
	knocks map[string]credential.Credential // by knock ID
	timer  *time.Timer

	revision  int64       // of the grants when the links were last read; only the timer uses it
	wasCutOff atomic.Bool // the meeting has admitted someone while its site was cut off
}

// cutOffPrefix starts the holders that a meeting admits while its site is cut off.
const cutOffPrefix = "c_"

// newHolder returns the holder of a new rejoin token. It needs no lock.
func (a *roomAccess) newHolder() string {
	if !a.room.svc.cfg.getRoomCopy().IsCutOff() {
		return id.New("h_")
	}
	a.wasCutOff.Store(true)
	return id.New(cutOffPrefix)
}

// isFromOtherSide reports whether a rejoin token is from a meeting that ran beside this one during a
// cut. Its holder has never passed this meeting's lock and lobby.
func (a *roomAccess) isFromOtherSide(p Pass) bool {
	return strings.HasPrefix(p.Holder, cutOffPrefix) && !a.wasCutOff.Load()
}

func (a *roomAccess) load(ctx context.Context) error {
	r := a.room
	r.mu.Lock()
	a.expireMeeting()
	loaded := a.loaded
	r.mu.Unlock()
	if loaded {
		return nil
	}
	stored, err := r.svc.access.load(ctx, r.id)
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case err == nil && !a.loaded:
		a.links, a.meeting, a.loaded = max(a.links, stored.links), stored.meeting, true
		a.renewMeeting()
		a.startTimer()
	case r.people() > 0: // from a checkpoint of an earlier release; a running meeting needs no database
		return nil
	}
	return err
}

func (a *roomAccess) startTimer() {
	if a.timer != nil {
		return
	}
	interval := renewalInterval
	if a.room.svc.cfg.findGrants() != nil {
		interval = sweepInterval
	}
	a.timer = time.AfterFunc(interval, func() {
		r := a.room
		if r.svc.room(r.id) != r {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		r.admission.owner.enforce(ctx)
		a.sweep(ctx)
		r.broadcast.removeExcludedViewers()
		_ = a.load(ctx) // repeated at the next tick
		a.refreshLinks(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		a.renewMeeting()
		a.timer.Reset(interval)
	})
}

// refreshLinks applies a reset that another node has stored, as the transfer of a scheduled meeting
// does, or that the meeting's checkpoint has missed.
func (a *roomAccess) refreshLinks(ctx context.Context) {
	grants := a.room.svc.cfg.findGrants()
	if grants == nil || grants.GetRevision() == a.revision {
		return
	}
	revision := grants.GetRevision()
	if stored, err := a.room.svc.access.load(ctx, a.room.id); err == nil {
		a.revision = revision
		a.applyReset(ctx, stored.links)
	}
}

func (a *roomAccess) expireMeeting() {
	if a.room.people() == 0 {
		a.meeting.expire()
	}
}

func (a *roomAccess) enterPhase(phase meetingPhase, grace time.Duration) {
	if r := a.room; a.loaded && !r.closed && !r.departed.Load() {
		a.meeting.enterPhase(phase, grace)
		r.svc.access.saveMeeting(r.id, a.meeting)
	}
}

// renewMeeting records that the meeting is running, if it is and a record is due.
func (a *roomAccess) renewMeeting() {
	due := a.meeting.phase != meetingRunning || time.Until(time.UnixMilli(a.meeting.endsAtMs)) <= outageGrace-renewalInterval
	if due && a.room.people() > 0 {
		a.enterPhase(meetingRunning, outageGrace)
	}
}

// noteArrival starts or continues the meeting. A host who comes to a room that everyone has left
// starts a new meeting, unless the host returns with a rejoin token.
func (a *roomAccess) noteArrival(p Principal) {
	if a.meeting.phase == meetingLeft && p.Role == wire.RoleHost && !p.rejoined {
		a.meeting.enterPhase(meetingOver, 0)
	}
	a.renewMeeting()
}

// noteEmpty starts the time within which a participant can continue the meeting. An encoder that
// stops only interrupts it, so that its viewers can wait for a restart or a host.
func (a *roomAccess) noteEmpty(last *Session, reason wire.LeftReason) {
	if reason == wire.LeftExpired || reason == wire.LeftError || last.direct || last.principal.isIngest() {
		a.enterPhase(meetingInterrupted, outageGrace)
	} else {
		a.enterPhase(meetingLeft, reloadGrace)
	}
}

// endMeeting ends the meeting's tokens and refuses further joins. It waits briefly for the database,
// because the next meeting may start on another node.
func (a *roomAccess) endMeeting(ctx context.Context) {
	r := a.room
	r.mu.Lock()
	a.enterPhase(meetingOver, 0)
	r.closed = true
	m, loaded := a.meeting, a.loaded
	r.mu.Unlock()
	if loaded {
		_ = r.svc.access.writeMeeting(ctx, r.id, m) // flushMeeting retries
	}
}

// findEnd returns the reason why the room no longer accepts a credential, or "". It does not check
// the lineages.
func (a *roomAccess) findEnd(c credential.Credential) grant.Cause {
	switch {
	case c.Meeting.Epoch != 0 && !c.Meeting.Durable && !a.meeting.includes(c.Meeting):
		return grant.MeetingEnded
	case c.Links < a.links:
		return grant.LinksReset
	}
	return ""
}

// bind returns a credential that ends with the current meeting and the current links.
func (a *roomAccess) bind(c credential.Credential) credential.Credential {
	c.Links, c.Meeting = a.links, credential.Meeting{Epoch: a.meeting.lastEpoch, Locked: a.room.admission.policy.Locked}
	return c
}

// issueRejoinToken returns a token for the current meeting that keeps the lineages of c.
func (a *roomAccess) issueRejoinToken(ctx context.Context, pass Pass, c credential.Credential) (string, error) {
	a.room.mu.Lock()
	pass.credential = new(a.bind(c))
	a.room.mu.Unlock()
	return a.room.svc.cfg.Passes.IssuePass(ctx, pass)
}

// checkViewer applies the lock and the lobby to a viewer, who cannot knock. Issuing a link for this
// meeting admits its viewers, and issuing it while the room is locked exempts them from the lock.
func (a *roomAccess) checkViewer(p Principal) *wire.Error {
	admission, invited := &a.room.admission, a.meeting.includes(p.credential.Meeting)
	switch cause := cmp.Or(a.findEnd(p.credential), admission.owner.findEnd(&p)); {
	case cause != "":
		return credential.Refuse(cause)
	case a.room.broadcast.excludesViewer(p.credential):
		return refuseViewers()
	case p.admitted:
	case admission.policy.Locked && (!invited || !p.credential.Meeting.Locked):
		return refuse(wire.RoomLocked, "the room is locked", "ask a host to unlock it, or for a new viewer link")
	case admission.policy.Lobby && !invited && p.application == nil && !admission.guard.allowed.Viewers:
		return refuse(wire.Forbidden, "the room has a waiting room, and the viewer token was not issued for this meeting", "ask a host for a new viewer link")
	}
	return nil
}

// endsWithLinks reports whether a reset of the links ends a session. Participants stay, and the
// roster entry of a plaintext broadcast follows its viewers.
func (a *roomAccess) endsWithLinks(sess *Session) bool {
	if sess.broadcast != nil {
		return sess.broadcast.isEncrypted()
	}
	return sess.direct || sess.principal.isIngest()
}

// credentialUse is a session, viewer or knock that may have to end.
type credentialUse struct {
	credential credential.Credential
	cause      grant.Cause // known without a check of the lineages
	end        func(grant.Cause)
}

func (a *roomAccess) listUses() (uses []credentialUse) {
	r := a.room
	add := func(c credential.Credential, cause grant.Cause, endsWithLinks bool, end func(grant.Cause)) {
		use := credentialUse{credential: c, cause: cause, end: end}
		if endsWithLinks && cause == "" {
			use.cause = a.findEnd(c)
		}
		if use.cause != "" || c.Lineages[0] != (grant.Lineage{}) {
			uses = append(uses, use)
		}
	}
	for _, sess := range r.seated {
		add(sess.principal.credential, r.admission.owner.findEnd(&sess.principal), a.endsWithLinks(sess), func(cause grant.Cause) {
			final := &wire.Removed{Reason: wire.RemovedByAdmin, Cause: string(cause)}
			sess.end(ending{reason: wire.LeftRemoved, final: final, code: wire.CloseRemoved, text: string(cause)})
		})
	}
	if audience := r.broadcast.audience; audience != nil && !audience.isEncrypted() {
		for _, v := range audience.viewers {
			add(v.credential, r.admission.owner.findEnd(&Principal{credential: v.credential}), true, func(grant.Cause) { r.broadcast.removeViewer(v) })
		}
	}
	for _, k := range r.lobby.queue.Knockers() {
		add(a.knocks[k.Knock], "", k.Connector == wire.ConnectorStreaming, func(grant.Cause) {
			r.lobby.dequeue(k.Knock, nil, &wire.Lobby{State: wire.LobbyRefused}, decider{})
		})
	}
	return uses
}

// sweep ends the sessions, viewers and knocks whose credentials have ended.
func (a *roomAccess) sweep(ctx context.Context) {
	r := a.room
	r.mu.Lock()
	uses := a.listUses()
	r.mu.Unlock()
	for _, use := range uses {
		if cause := cmp.Or(use.credential.FindEnd(ctx, r.svc.cfg.findGrants()), use.cause); cause != "" && !r.departed.Load() {
			r.log.Info("signaling: disconnecting a client whose credential has ended", slog.String("room", r.id), slog.String("cause", string(cause)))
			r.svc.counters.credentialsEnded.Add(1)
			use.end(cause)
		}
	}
}

// applyReset disconnects the viewers and encoders of earlier links, and sends each participant a new
// rejoin token. It ignores a generation that the meeting already has.
func (a *roomAccess) applyReset(ctx context.Context, links int64) {
	r := a.room
	r.mu.Lock()
	if links <= a.links {
		r.mu.Unlock()
		return
	}
	a.links = links
	sessions := slices.DeleteFunc(slices.Clone(r.seated), func(sess *Session) bool { return sess.direct || a.endsWithLinks(sess) })
	r.mu.Unlock()
	a.sweep(ctx)
	for _, sess := range sessions {
		p := sess.currentPrincipal()
		token, err := a.issueRejoinToken(ctx, p.pass, p.credential)
		if err != nil {
			_ = r.svc.public(err, "issue a rejoin token")
			continue
		}
		r.mu.Lock()
		if sess.principal.pass == p.pass { // or a change of role has sent a newer one
			sess.sendEvent(&wire.RoleChanged{Role: p.Role, Pass: token})
		}
		r.mu.Unlock()
	}
	r.output.requestCheckpoint()
}

// listSessions returns the sessions of the holder of a rejoin token, including one that is joining.
func (a *roomAccess) listSessions(holder string) []*Session {
	return slices.DeleteFunc(slices.Collect(maps.Values(a.room.members)), func(sess *Session) bool { return sess.principal.Person() != holder })
}
