package signaling

import (
	"cmp"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// way is how a principal asks to be in a meeting.
type way int

const (
	// wayToken is the first look at a token, before it changes anything in the room.
	wayToken way = iota
	// wayJoin is a new session: a person, a telephone, a connector's job or a WHIP publisher.
	wayJoin
	// wayKnock is a request to wait for a host's decision.
	wayKnock
	// wayView is a new WHEP viewer.
	wayView
	// wayReturn claims an earlier admission, with a rejoin token or the resume token of a lost session.
	wayReturn
	// wayStay continues a session, viewer or recording: at a resume, takeover or merge, before a breakout
	// or a change of role, and at every sweep.
	wayStay
	// wayWait continues a knock: at every sweep, and before a host admits it.
	wayWait
	// wayStage is a viewer's acceptance of an invitation to the stage. The guest then joins with a rejoin token.
	wayStage
)

// admissionRequest is one question to roomAdmission.decide.
type admissionRequest struct {
	way       way
	principal *Principal
	// revoked is why a lineage of the credential has ended. The caller finds it without the room's lock.
	revoked grant.Cause

	// Of wayJoin.
	fallback wire.FallbackKind // that the session would cause
	perc     string

	// Of wayView.
	link    string                 // the ID of the viewer link, if any
	earlier *credential.Credential // the claims of the viewer's rejoin token, if any

	// Of wayReturn.
	issuedAtMs int64 // of the token

	// Of wayStay.
	viewer  bool // it cannot knock
	starter bool // the principal stands for the recording, stream or viewer link that it started
	// followsLinks reports whether it ends with a reset of the room's links.
	followsLinks bool

	// Of wayWait: the knock, if it is that of an application's telephone.
	callKnock string
}

// verdict is the answer to an admissionRequest. The zero value admits.
type verdict struct {
	refusal *wire.Error
	// final is set if the person was removed or revoked, or its meeting has ended. After any other refusal
	// of wayReturn or wayStay, the client may ask again as a newcomer.
	final *wire.Removed
	// continues is set if a viewer is admitted only by its rejoin token.
	continues bool
}

// decision is what decide reads. It changes nothing, and is valid while the room's lock is held.
type decision struct {
	room       *room
	rules      wire.Door
	removals   removal.List
	colleagues colleagueRules
	access     *roomAccess
	owner      *ownerRules
	guard      *roomGuard
	merge      *roomMerge
}

// decide is the one decision about who may be in the meeting. It first asks what has happened to the
// person, and then, unless the person is continuing an admission, what the room's rules say. The room's
// lock is held.
func (a *roomAdmission) decide(q admissionRequest) verdict {
	d := decision{a.room, a.describePolicy(), a.removals.List, a.getColleagueRules(), &a.access, &a.owner, &a.guard, &a.merge}
	switch q.way {
	case wayToken:
		return verdict{refusal: d.checkToken(q.principal)}
	case wayReturn:
		return d.checkReturn(q)
	case wayStay, wayWait:
		return d.checkStay(q)
	}
	switch r := d.room; {
	case r.departed.Load():
		return verdict{refusal: refuseMoved()}
	case r.closed, a.isDismissing():
		return verdict{refusal: refuseEnding()}
	}
	if refusal := d.checkToken(q.principal); refusal != nil {
		return verdict{refusal: refusal}
	}
	switch q.way {
	case wayView:
		return d.checkViewer(q)
	case wayStage:
		return verdict{refusal: d.checkInvitation(q.principal)}
	case wayKnock:
		return verdict{refusal: d.checkEntry(*q.principal)}
	}
	return verdict{refusal: d.checkJoin(q)}
}

// ask is decide for a caller that does not hold the room's lock.
func (a *roomAdmission) ask(q admissionRequest) verdict {
	a.room.mu.Lock()
	defer a.room.mu.Unlock()
	return a.decide(q)
}

func newFinalVerdict(final wire.Removed) verdict {
	refusal := &wire.Error{
		Code: wire.ParticipantRemoved, Message: "the participant was removed from the meeting", Cause: final.Cause,
		Hint: "join again only if the user asks to",
	}
	if final.Reason == wire.RemovedEnded {
		refusal.Code, refusal.Message = wire.MeetingEnded, "the meeting has ended"
	} else if final.Cause != "" {
		refusal.Message = grant.Cause(final.Cause).Error()
	}
	return verdict{refusal: refusal, final: &final}
}

func newRevokedVerdict(cause grant.Cause) verdict {
	return newFinalVerdict(wire.Removed{Reason: wire.RemovedByAdmin, Cause: string(cause)})
}

func newRecordedVerdict(cause removal.Cause) verdict {
	switch cause {
	case removal.ByHost, removal.Unknown:
		return newFinalVerdict(wire.Removed{Reason: wire.RemovedByHost})
	case removal.ByAdmin:
		return newFinalVerdict(wire.Removed{Reason: wire.RemovedByAdmin})
	case removal.Ended:
		return newFinalVerdict(wire.Removed{Reason: wire.RemovedEnded})
	}
	return newRevokedVerdict(grant.Cause(cause))
}

// voidAdmission makes its principal a newcomer.
var voidAdmission = verdict{refusal: refuse(wire.SessionGone, "the earlier admission is not valid for this meeting", "join again")}

// checkToken refuses a token that the room's application has not issued, or that a removal has ended.
func (d decision) checkToken(p *Principal) *wire.Error {
	if p.getCallKey() != "" {
		return d.room.applicationCalls.checkTicket(p)
	}
	if _, removed := d.removals.Find(p.ID); removed && p.telephone.is {
		return refuse(wire.RoomClosed, "a host has removed the telephone or encoder", "")
	}
	if refusal := d.room.admission.getRestrictions().checkHostToken(p.credential); refusal != nil && !p.rejoined {
		return refusal
	}
	s := p.application
	switch {
	case p.isStreamOut(): // started by the operator, or with the application's host token
		return nil
	case s == nil:
		return checkOwner(d.guard.origin.application, "")
	}
	if refusal := checkOwner(d.guard.origin.application, s.Application); refusal != nil {
		return refusal
	}
	switch _, removed := d.removals.Find(s.TokenID); {
	case removed:
		return refuseApplicationToken(wire.Unauthorized, "its participant was removed")
	case d.removals.EndsSubject(p.credential.Subject, s.IssuedAtMs):
		return refuseApplicationToken(wire.Unauthorized, "its subject was removed, and the claim iat is missing or not later than the removal")
	case !p.rejoined && d.removals.IsApplicationTokenForgotten(s.IssuedAtMs, time.Now()):
		return refuseApplicationToken(wire.Unauthorized, "the room has had more removals than it remembers, and the claim iat is missing or too early")
	}
	return nil
}

// checkRemoval returns the final verdict for a person who was removed or revoked, or the zero value.
func (d decision) checkRemoval(q admissionRequest) verdict {
	p, admission := q.principal, q.principal.credential.Admission
	r, recorded := d.removals.Find(admission.Person, p.pass.Holder, p.pass.ID)
	cause := q.revoked
	if cause == "" && q.way != wayWait { // a non-member may knock
		cause = d.owner.findEnd(p)
	}
	switch {
	case recorded && r.Cause.IsRemoval():
		return newRecordedVerdict(r.Cause)
	case cause != "":
		return newRevokedVerdict(cause)
	case admission.AtMs != 0 && d.removals.EndsSubject(admission.User, admission.AtMs):
		return newRecordedVerdict(removal.ByAdmin)
	case q.starter && d.removals.VoidsAdmission(admission.Person, admission.User, admission.AtMs):
		return newRecordedVerdict(removal.ByHost)
	case admission.AtMs != 0 && d.removals.EndsMeeting(admission.AtMs), recorded && r.Cause == removal.Ended && q.way == wayReturn:
		return newRecordedVerdict(removal.Ended)
	case admission.IsOnStage() && (d.room.stage.findPerson(admission.Person) == nil || q.way == wayReturn && d.excludesGuest(p)):
		return newRecordedVerdict(removal.ByHost)
	case d.room.applicationCalls.hasEnded(q):
		return newRecordedVerdict(removal.ByAdmin)
	}
	return verdict{}
}

// excludesGuest reports whether the account of a guest on the stage was removed, or was sent back after the invitation.
func (d decision) excludesGuest(p *Principal) bool {
	admission := p.credential.Admission
	return p.Account != "" && (d.removals.MustKnock(p.Account) || d.removals.VoidsAdmission(admission.Person, p.findUser(), admission.AtMs))
}

// checkInvitation does not apply the lock and the lobby, because the invitation is a host's decision.
func (d decision) checkInvitation(p *Principal) *wire.Error {
	switch g := d.room.stage.findPerson(p.credential.Admission.Person); {
	case g == nil, d.excludesGuest(p):
		return refuseEndedInvitation()
	case g.Nonce == "" && len(d.room.members) >= d.countPlaces(*p):
		return refuseFullRoom()
	}
	return nil
}

// checkStay does not apply the lock and the lobby, except those of the other side of a partition.
func (d decision) checkStay(q admissionRequest) verdict {
	if v := d.checkRemoval(q); v.refusal != nil {
		return v
	}
	p := q.principal
	if cause := d.access.findEnd(p.credential); q.followsLinks && cause != "" {
		return newRevokedVerdict(cause)
	}
	if q.followsLinks && !q.starter && d.room.admission.getRestrictions().checkHostToken(p.credential) != nil {
		return newRecordedVerdict(removal.ByHost) // an encoder or player whose bearer token is a removed host's
	}
	if q.viewer && d.room.broadcast.isAudienceRemoved(p.credential) {
		return newRecordedVerdict(removal.ByHost)
	}
	for _, s := range d.removals.ListSides() {
		if q.way != wayWait && s.IsOutsider(p.credential.Admission) && !d.passesSide(s, q) {
			return voidAdmission
		}
	}
	return verdict{}
}

// checkReturn decides whether an earlier admission still holds.
func (d decision) checkReturn(q admissionRequest) verdict {
	if v := d.checkRemoval(q); v.refusal != nil {
		return v
	}
	p := q.principal
	c, admission := p.credential, p.credential.Admission
	if d.removals.IsPersonForgotten(admission.Person, q.issuedAtMs) {
		if q.issuedAtMs == 0 {
			return voidAdmission
		}
		return newRevokedVerdict(grant.Revoked)
	}
	if v := d.checkMeeting(q); v.refusal != nil {
		return v
	}
	_, replaced := d.removals.Find(p.pass.Holder) // by a change of role whose result is unknown
	if replaced || c.Links < d.access.links || !d.owner.acceptsRejoin(p) ||
		d.removals.VoidsAdmission(admission.Person, admission.User, admission.AtMs) || d.removals.EndsSubject(admission.User, admission.AtMs) ||
		d.merge.awaitsSide(admission) || !q.starter && d.room.admission.getRestrictions().voidsAdmission(p) {
		return voidAdmission
	}
	return d.checkStay(q)
}

// checkMeeting refuses an admission to a meeting that is over although nobody has ended it. If that meeting
// went on at a site that was cut off, its participants come as those who entered the site did.
func (d decision) checkMeeting(q admissionRequest) verdict {
	c, sides := q.principal.credential, d.removals.ListSides()
	epoch, ended := c.Meeting.Epoch, newRecordedVerdict(removal.Ended)
	// The others may just have left while this client was still trying to return.
	if !q.principal.telephone.is && time.Since(time.UnixMilli(d.access.meeting.firstEpoch)) < outageGrace && time.Since(time.UnixMilli(q.issuedAtMs)) < PassLife {
		ended = voidAdmission
	}
	switch {
	case epoch == 0:
		return verdict{}
	case slices.ContainsFunc(sides, func(s removal.Side) bool { return s.Admitted(c.Admission) && epoch < s.FirstEpoch }):
		return ended
	case d.access.meeting.includes(c.Meeting):
		return verdict{}
	}
	for _, site := range sides {
		wentOn := site.IsSite && site.Running && epoch >= site.FirstEpoch && d.access.meeting.firstEpoch <= site.UntilMs
		if !wentOn || site.Covers(c.Admission) && !site.Admitted(c.Admission) {
			continue
		}
		if slices.ContainsFunc(sides, func(s removal.Side) bool { return s.HasSameCut(site) && !s.IsSite && !d.passesSide(s, q) }) {
			return voidAdmission
		}
		return verdict{}
	}
	return ended
}

// passesSide reports whether one side of a partition would have let a principal in without a host's decision.
func (d decision) passesSide(s removal.Side, q admissionRequest) bool {
	p, rules := *q.principal, getSideRules(s)
	if q.viewer {
		return d.checkViewerRules(rules, p, d.passesLockOfSide(s, p)) == nil
	}
	// Only a host or the operator grants another role, starts a stream, or issues a publisher's token.
	p.admitted = p.Role != wire.RoleParticipant || q.starter || p.admitted && p.pass.ID == ""
	return cmp.Or(checkLock(rules, p), d.checkLobby(rules, p)) == nil
}

// passesLockOfSide reports whether a viewer's link or token was exempt from the lock of a side. A lock that began
// after the merge does not concern those who were watching by then.
func (d decision) passesLockOfSide(s removal.Side, p Principal) bool {
	if d.removals.FindRestriction(removal.Lock).AtMs > s.UntilMs {
		return p.credential.Meeting.Locked
	}
	return d.room.admission.getRestrictions().wasIssuedInLock(d.room.encryption.group.Link.ID(), p.credential.Meeting)
}

// checkJoin adds the meeting's encryption and capacity to checkEntry.
func (d decision) checkJoin(q admissionRequest) *wire.Error {
	r, p := d.room, *q.principal
	refusal := d.checkEntry(p)
	if refusal != nil && p.telephone.is { // its refusals precede those for other clients
		return refusal
	}
	if refusal := r.encryption.checkPERC(q.perc, p.Role); refusal != nil {
		return refusal
	}
	if p.credential.Admission.IsOnStage() && (q.fallback != "" || q.perc != "") {
		return refuse(wire.Forbidden, "a guest on the stage must encrypt end to end", "").WithCause(causes.E2EERequired)
	}
	if q.fallback != "" { // first, so that no client waits in the lobby only to be refused
		if refusal := r.encryption.group.CheckCause(q.fallback); refusal != nil {
			return refusal
		}
	}
	if refusal == nil || refusal.Code == wire.InLobby { // the guard's reason says more
		refusal = cmp.Or(d.guard.checkCause(p, q.fallback), refusal)
	}
	if refusal == nil && len(r.members) >= d.countPlaces(p) {
		return refuseFullRoom()
	}
	return refusal
}

func refuseFullRoom() *wire.Error {
	return &wire.Error{Code: wire.RoomFull, Message: "the room is full", Hint: "try again after a participant has left", RetryAfterMs: 10000}
}

// HostReserve is how many places a meeting has for hosts beyond Config.Participants.
const HostReserve = 4

// countPlaces returns the size up to which the meeting takes a principal. A host who has entered a full meeting
// does not cost a participant the place to which it returns after a reload or a restart.
func (d decision) countPlaces(p Principal) int {
	places := d.room.svc.cfg.Participants
	switch {
	case p.Role == wire.RoleHost:
		return places + HostReserve
	case p.rejoined && len(d.room.members) >= places:
		return places + min(len(d.room.hosts()), HostReserve/2)
	}
	return places
}

// checkEntry returns the reason why a principal may not join, or nil.
func (d decision) checkEntry(p Principal) *wire.Error {
	if p.findStreamKey() != "" && d.room.encryption.group.Policy().Level == wire.EncryptionOff {
		p.admitted = true // also through a connector, which needs no keys from a host here
	}
	stay := d.checkStay(admissionRequest{way: wayStay, principal: &p, starter: p.isStreamOut()})
	_, replaced := d.removals.Find(p.pass.Holder)
	switch {
	case p.credential.Links < d.access.links && (!p.telephone.is || p.isIngest()): // a gateway's own token is no link
		return credential.Refuse(grant.LinksReset)
	case p.admitted && d.owner.findEnd(&p) != "":
		return credential.Refuse(grant.MembershipEnded)
	case stay.final != nil && p.isStreamOut():
		return refuse(wire.RoomClosed, "the host that started the stream was removed", "")
	case p.isStreamOut() && d.checkMeeting(admissionRequest{principal: &p, starter: true}).final != nil:
		return refuse(wire.RoomClosed, "the stream was started in an earlier meeting", "")
	case p.admitted && stay.refusal != nil, p.rejoined && (replaced || len(d.access.listSessions(p.Person())) > 0):
		return refuseRace()
	}
	refusal := checkLock(d.rules, p)
	switch {
	case refusal != nil:
	case p.isStreaming():
		refusal = p.checkStreaming(d.room)
	case p.telephone.is:
		refusal = cmp.Or(checkTelephone(d.room, p.telephone), d.room.applicationCalls.checkWait(p))
	}
	return cmp.Or(refusal, d.checkLobby(d.rules, p))
}

// refuseRace answers a join whose admission has changed since it began. The next attempt gets the reason.
func refuseRace() *wire.Error {
	return &wire.Error{Code: wire.Unavailable, Message: "the rejoin token was used or revoked during the join", Hint: "try again", RetryAfterMs: 250}
}

func checkLock(rules wire.Door, p Principal) *wire.Error {
	if rules.Locked && !p.admitted {
		return refuse(wire.RoomLocked, "the room is locked", "ask a host to unlock it")
	}
	return nil
}

func (d decision) checkLobby(rules wire.Door, p Principal) *wire.Error {
	if (rules.Lobby || rules.AfterRemoval || rules.AfterStage) && !p.admitted && !d.colleagues.admitsUnder(rules, p.Account, p.Domain) {
		return refuse(wire.InLobby, "a host must admit you", "send knock and wait")
	}
	return nil
}

// checkViewer decides whether a principal may watch. The viewer of a link has the link's credential.
func (d decision) checkViewer(q admissionRequest) (v verdict) {
	p, b := *q.principal, &d.room.broadcast
	if q.link != "" {
		a := b.link.findAudience(q.link)
		if a == nil || b.link.isRevoked(q.link) {
			return verdict{refusal: refuseUnknownLink()}
		}
		p.credential = a.session.principal.credential
	}
	if v.refusal = d.checkViewerAccess(p, q.link); v.refusal != nil {
		return v
	}
	passesLock := d.room.admission.getRestrictions().wasIssuedInLock(q.link, p.credential.Meeting)
	if v.refusal = cmp.Or(d.checkViewerClosure(p, q.link), d.checkViewerRules(d.rules, p, passesLock)); v.refusal != nil && d.continuesViewer(p, q) {
		v = verdict{continues: true}
	}
	if v.refusal == nil && q.link == "" {
		v.refusal = b.checkPlaintext()
	}
	return v
}

// checkViewerAccess returns the refusals that a rejoin token does not overcome.
func (d decision) checkViewerAccess(p Principal, link string) *wire.Error {
	b := &d.room.broadcast
	switch {
	case link == "" && b.isBlocked():
		return refuse(wire.RoomClosed, "a host has ended the broadcast", "")
	case b.audience != nil && len(b.audience.viewers) >= d.room.svc.cfg.Viewers:
		return &wire.Error{Code: wire.RoomFull, Message: "too many viewers", Hint: "try again later", RetryAfterMs: 10000}
	}
	if cause := cmp.Or(d.access.findEnd(p.credential), d.owner.findEnd(&p)); cause != "" {
		return credential.Refuse(cause)
	}
	switch {
	case link == "" && d.room.admission.getRestrictions().coversToken(removal.RevokedLinks, p.credential):
		return refuse(wire.Forbidden, "a host has revoked the viewer link", "ask a host for a new viewer link")
	case b.excludesViewer(p.credential):
		return refuseViewers()
	}
	return nil
}

// checkViewerClosure refuses a new viewer whose link a removed person may have.
func (d decision) checkViewerClosure(p Principal, link string) *wire.Error {
	if link != "" && d.removals.FindLink(link).IsClosed || link == "" && d.room.admission.getRestrictions().closesToken(p.credential) {
		return refuse(wire.RoomLocked, "the viewer link admits no new viewers", "ask a host for a new viewer link").WithCause(causes.LinkClosed)
	}
	return nil
}

// continuesViewer reports whether a viewer's rejoin token still holds. It serves one session at a time. One from
// before a removal does not hold, because only the viewers who were present then are known to be in the audience.
func (d decision) continuesViewer(p Principal, q admissionRequest) bool {
	if q.earlier == nil {
		return false
	}
	c := *q.earlier
	p.credential.Admission = c.Admission
	return c.Admission.User == q.principal.findUser() && d.access.meeting.includes(c.Meeting) &&
		!d.room.admission.getRestrictions().coversToken(removal.ClosedLinks, c) && !d.merge.awaitsSide(c.Admission) &&
		!(viewerRejoins{d.room}).isWatching(c.Admission.Person) &&
		d.checkStay(admissionRequest{way: wayStay, principal: &p, viewer: true}).refusal == nil
}

// checkViewerRules applies the lock and the lobby to a viewer, who cannot knock. Issuing a link for this
// meeting admits its viewers, and issuing it during a lock exempts them from that lock only.
func (d decision) checkViewerRules(rules wire.Door, p Principal, passesLock bool) *wire.Error {
	switch invited := d.access.meeting.includes(p.credential.Meeting); {
	case p.admitted:
	case rules.Locked && (!invited || !passesLock):
		return refuse(wire.RoomLocked, "the room is locked", "ask a host to unlock it")
	case rules.Lobby && !invited && p.application == nil && !d.guard.allowed.Viewers:
		return refuse(wire.Forbidden, "the room has a waiting room, and the viewer token was not issued for this meeting", "ask a host for a new viewer link")
	}
	return nil
}
