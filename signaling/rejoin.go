package signaling

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// roomRejoins gives newcomers their admissions, and continues earlier ones from rejoin tokens.
type roomRejoins struct{ room *room }

// renewAdmission returns the admission with the present time and side. The room's lock is held.
func (j *roomRejoins) renewAdmission(admission credential.Admission, cutOff bool) credential.Admission {
	a := &j.room.admission
	admission.AtMs, admission.Region, admission.CutOff = a.removals.GetNextTime(admission.User, time.Now()), a.merge.getRegion(), cutOff
	for _, s := range a.removals.ListSides() { // whose times are those of other clocks
		admission.AtMs = max(admission.AtMs, s.UntilMs+1)
	}
	if cutOff {
		a.merge.markCutOff(admission.AtMs)
	}
	return admission
}

// findUser returns the hash of the principal's subject or account; "" for a guest.
func (p Principal) findUser() string {
	return cmp.Or(p.credential.Subject, credential.HashAccount(p.Account))
}

// admitNewcomer gives a principal a holder and an admission of its own. A stream keeps the admission of
// the host that started it. It takes the room's lock.
func (j *roomRejoins) admitNewcomer(p *Principal) {
	cutOff := j.room.admission.merge.noteCut()
	p.pass.Holder = cmp.Or(p.pass.Holder, id.New("h_"))
	j.room.mu.Lock()
	defer j.room.mu.Unlock()
	if !p.isStreamOut() || p.credential.Admission == (credential.Admission{}) {
		p.credential.Admission = j.renewAdmission(credential.Admission{Person: p.pass.Holder, User: p.findUser()}, cutOff)
	}
}

// inheritStarter gives an encrypted stream the admission of its sponsor. It takes the room's lock.
func (j *roomRejoins) inheritStarter(p *Principal) {
	j.room.mu.Lock()
	defer j.room.mu.Unlock()
	if sponsor := j.room.find(p.telephone.sponsor); sponsor != nil && p.isStreamOut() && !p.isCaptionsConnector() {
		p.credential.Admission = sponsor.principal.credential.Admission
	}
}

// earlierAdmission is the claims of a rejoin token.
type earlierAdmission struct {
	pass       Pass
	credential credential.Credential
	issuedAtMs int64 // 0: unknown
	serial     int64
	expired    bool
}

// readRejoinToken reports false for a token that is not one of the room's. An expired one admits nobody, but
// still tells who its bearer was.
func (j *roomRejoins) readRejoinToken(ctx context.Context, text string) (e earlierAdmission, ok bool) {
	if text == "" {
		return e, false
	}
	tokens, room := j.room.svc.cfg.Tokens, j.room.id
	claims := credential.ReadClaims(tokens.Signer, text, token.Pass, token.Stage)
	pass, err := tokens.Pass(ctx, text, room)
	if e.pass, e.expired = pass, err != nil; e.expired {
		e.pass = Pass{Room: claims.Room, Role: wire.Role(claims.Role), Holder: claims.Subject, ID: claims.ID}
	}
	if e.credential = credential.FromClaims(claims); !claims.Expires.IsZero() {
		e.issuedAtMs = claims.Expires.Add(-PassLife).UnixMilli()
	}
	e.pass.ID, e.serial = cutSerial(e.pass.ID)
	admission := credential.ParseAdmission(claims.Name)
	e.credential.Admission, e.issuedAtMs = admission, max(e.issuedAtMs, admission.AtMs) // expiry is in whole seconds
	return e, admission.Person != "" && (!e.expired || claims.Room == room)
}

// applyRejoinToken gives the principal the claims of a new rejoin token. If an earlier token still admits,
// the principal keeps its admission, holder, role and lineages, and skips the lobby. Otherwise it is a
// newcomer, unless its client rejoins by itself although it should not.
func (j *roomRejoins) applyRejoinToken(ctx context.Context, p *Principal, text string, automatic bool) *wire.Error {
	r := j.room
	r.mu.Lock()
	j.limitRole(p)
	r.mu.Unlock()
	p.admitted = p.admitted || p.Role != wire.RoleParticipant // only a host grants other roles
	p.pass = Pass{Room: r.id, Role: p.Role, ID: id.New("v_")}
	if p.Role == wire.RoleHost || strings.HasPrefix(p.credential.HostToken, credential.HostLinkPrefix) { // so that its removal finds the host token, also after a rejoin or a takeover
		p.pass.ID = credential.AppendHostToken(p.pass.ID, p.credential.HostToken)
	}
	j.admitNewcomer(p)
	earlier, ok := j.readRejoinToken(ctx, text)
	if !ok || !earlier.bindUser(p) {
		return nil // an invalid token must not keep out a client that could join without one
	}
	revoked := earlier.credential.FindEnd(ctx, r.svc.cfg.Grants)
	r.mu.Lock()
	defer r.mu.Unlock()
	v, isCurrent := j.decideReturn(p, &earlier, revoked)
	if v.final != nil && !earlier.expired {
		j.recordEndedCredential(*p, earlier, revoked)
	}
	switch {
	case v.final != nil && automatic:
		return v.refusal
	case v.final != nil && p.telephone.is: // a gateway that resumes a call does not mark its join as automatic
		return refuse(wire.RoomClosed, "a host has removed the telephone or ended its meeting", "")
	case v.refusal != nil || earlier.expired:
		return earlier.checkNewcomer()
	case !isCurrent && automatic && len(r.admission.access.listSessions(earlier.pass.Holder)) > 0: // the client has abandoned this attempt
		return &wire.Error{Code: wire.Conflict, Message: "a later attempt has already rejoined with this token", Cause: wire.CauseReplaced}
	case !isCurrent:
		return earlier.checkNewcomer()
	}
	j.continueAdmission(p, earlier)
	return nil
}

// recordEndedCredential does what the sweep would have done, had the bearer of a rejoin token been present when its
// credential ended. The record keeps the token from closing the viewer links twice. The room's lock is held.
func (j *roomRejoins) recordEndedCredential(p Principal, earlier earlierAdmission, revoked grant.Cause) {
	a, admission := &j.room.admission, earlier.credential.Admission
	cause, isOwnToken := revoked, p.findUser() == admission.User
	if p.pass, p.credential = earlier.pass, earlier.credential; isOwnToken { // another bearer's membership says nothing about it
		cause = cmp.Or(cause, a.owner.findEnd(&p))
	}
	if r, recorded := a.removals.Find(admission.Person); cause == "" || !p.isPerson() || recorded && r.Cause.IsRemoval() ||
		a.removals.IsPersonForgotten(admission.Person, earlier.issuedAtMs) ||
		a.removals.EndsMeeting(admission.AtMs) || !a.access.meeting.includes(p.credential.Meeting) {
		return
	}
	a.removals.record(removal.Record{Key: admission.Person, Cause: removal.Cause(cause), AtMs: time.Now().UnixMilli()})
	j.room.broadcast.restrictViewers(&p, "")
	a.removals.saveLater()
}

// limitRole takes away a role that the join token no longer grants. The room's lock is held.
func (j *roomRejoins) limitRole(p *Principal) {
	j.room.admission.owner.limitRole(p)
	if j.room.admission.getRestrictions().checkHostToken(p.credential) != nil {
		p.Role, p.credential.HostToken = wire.RoleParticipant, ""
	}
}

// bindUser gives a guest's admission the bearer's user. It reports false if an application's token is for another user.
func (e *earlierAdmission) bindUser(bearer *Principal) bool {
	user, admission := bearer.findUser(), &e.credential.Admission
	admission.User = cmp.Or(admission.User, user)
	return bearer.application == nil || admission.User == user
}

// decideReturn updates an earlier admission and decides whether it holds. It changes nothing in the room,
// whose lock is held. isCurrent is false if the token has ended with its successor.
func (j *roomRejoins) decideReturn(p *Principal, earlier *earlierAdmission, revoked grant.Cause) (v verdict, isCurrent bool) {
	a := &j.room.admission
	if p.telephone.is && !p.isIngest() { // a gateway keeps its first rejoin token through a reset
		earlier.credential.Links = a.access.links
	}
	isCurrent = a.successions.applyTo(earlier, p)
	before := *p
	before.pass, before.credential = earlier.pass, earlier.credential
	if p.application == nil && p.Role != wire.RoleHost {
		before.Role = earlier.pass.Role
	}
	return a.decide(admissionRequest{
		way: wayReturn, principal: &before, revoked: revoked, issuedAtMs: earlier.issuedAtMs, starter: p.isStreamOut(),
	}), isCurrent
}

// checkNewcomer refuses to treat a former guest of the stage as a newcomer. Its client returns to the audience instead.
func (e earlierAdmission) checkNewcomer() *wire.Error {
	if e.credential.Admission.IsOnStage() {
		return newFinalVerdict(wire.Removed{Reason: wire.RemovedByHost}).refusal
	}
	return nil
}

// continueAdmission makes a principal the bearer of an earlier token. The room's lock is held.
func (j *roomRejoins) continueAdmission(p *Principal, e earlierAdmission) {
	old := e.pass
	// A participant who stayed through a reset of the links may have only the earlier join token.
	// An application's token alone decides the role, and the key with which the session ends.
	if p.application == nil && (p.Role != wire.RoleHost || p.credential.Links < e.credential.Links) {
		inherited, ok := p.credential.Inherit(e.credential.Lineages[:]...)
		if !ok {
			return
		}
		inherited.Links = e.credential.Links
		p.Role, p.pass.Role, p.credential = old.Role, old.Role, inherited
	}
	p.admitted, p.rejoined, p.pass.Holder = true, true, old.Holder
	if e.credential.Admission.AtMs != 0 {
		p.credential.Admission = e.credential.Admission
	} else {
		p.credential.Admission.Person = e.credential.Admission.Person
	}
	j.room.admission.successions.noteUse(p, e.serial)
	if credential.FindHostToken(p.pass.ID) == "" {
		p.pass.ID = credential.AppendHostToken(p.pass.ID, credential.FindHostToken(old.ID))
	}
	if old.isInvited() {
		p.pass.ID = j.room.admission.owner.markInvited(p.pass.ID, p.Account)
	}
}
