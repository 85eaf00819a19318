package signaling

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/membership"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	// invitedPrefix starts the Pass.ID of a non-member whom a host has admitted to a space's meeting.
	// Every checkpoint format has that ID.
	invitedPrefix = "i"
	// ownerTimeout bounds the wait for the database in a meeting that already knows its owner.
	ownerTimeout = time.Second
)

// ownerRules applies the rules of a room's owner to its meeting. In an outage the last known rules hold.
// The room's lock guards the state. Methods with a context take it; callers of the others hold it.
type ownerRules struct {
	room *room

	ownership
	readAt   time.Time // when the last successful read began
	revision int64     // see readRevision
}

// readRevision returns a number that changes when a room may have been closed or got another owner.
func (o *ownerRules) readRevision() int64 {
	if o.room.svc.cfg.getRoomCopy().IsCutOff() { // so that the return of the link is a change
		return -1
	}
	revision := o.room.svc.access.ownerRevision.Load()
	if grants := o.room.svc.cfg.Grants; grants != nil {
		revision += grants.GetRevision()
	}
	return revision
}

// refresh reads the rules, and returns the reason why the room admits nobody, or nil.
func (o *ownerRules) refresh(ctx context.Context, read *roomRead) *wire.Error {
	r, owners := o.room, ownerStore{o.room.svc}
	r.mu.Lock()
	known := !o.readAt.IsZero() || len(r.seated)+r.lobby.queue.Len() > 0
	r.mu.Unlock()
	if known {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, ownerTimeout)
		defer cancel()
	}
	began, revision := time.Now(), o.readRevision()
	if read != nil {
		began, revision = read.began, read.revision
	}
	current, err := owners.load(ctx, r.id, read)
	if err != nil && !known {
		return r.svc.public(err, "read the room's owner")
	}
	r.mu.Lock()
	if err == nil && !began.Before(o.readAt) {
		o.readAt, o.revision = began, revision
		o.applyOwnership(current)
	}
	current = o.ownership
	r.mu.Unlock()
	switch {
	case current.closure != "":
		return refuseClosed(current.closure)
	case owners.isSuspended(current):
		return errRoomSuspended
	}
	return nil
}

func (o *ownerRules) applyOwnership(current ownership) {
	r, before := o.room, o.ownership
	if current.canceled && !before.canceled {
		r.sendToAll(everywhere, &wire.Canceled{})
	}
	if o.ownership = current; current.space == "" {
		return
	}
	if o.restrictPolicy(); before.space == "" {
		r.admission.announcePolicy("")
	}
	for _, sess := range r.seated {
		p, member := &sess.principal, sess.principal.Account
		if member == "" && p.callMember != "" { // an unverified claim, which therefore only ends a session
			member = membership.ForeignPrefix + p.callMember
		}
		if before.members.Includes(member) && current.excludes(member) {
			r.admission.removals.record(listSessionRecords(sess, removal.Cause(grant.MembershipEnded), time.Now().UnixMilli())...)
			r.admission.removals.saveLater()
		} else if before.isOutsider(p) != current.isOutsider(p) {
			sess.report(&wire.Updated{Participant: sess.describe()})
		}
	}
	if o.hasLostLinkHolder(before.members) {
		r.broadcast.restrictLinks("")
		r.admission.removals.saveLater()
	}
}

// hasLostLinkHolder reports whether the space has lost a member who may have a viewer link. During a broadcast that
// is any member, because a node does not know who left before a restart or a takeover. The sweep covers those who
// are present.
func (o *ownerRules) hasLostLinkHolder(before membership.Members) bool {
	if o.room.broadcast.audience != nil {
		for account := range before {
			if o.excludes(account) {
				return true
			}
		}
	}
	return slices.ContainsFunc(o.room.admission.removals.departed, func(sess *Session) bool {
		return before.Includes(sess.principal.Account) && o.excludes(sess.principal.Account)
	})
}

// hasSpace reports whether a space owns the room. It takes the room's lock.
func (o *ownerRules) hasSpace() bool {
	o.room.mu.Lock()
	defer o.room.mu.Unlock()
	return o.space != ""
}

// restrictPolicy keeps the lobby of a space's room on for all but the members.
func (o *ownerRules) restrictPolicy() {
	if policy := &o.room.admission.policy; o.space != "" {
		policy.Space, policy.Lobby, policy.Colleagues = o.space, true, ""
	}
}

// enforce runs before each sweep. It ends a meeting whose room is closed or suspended. The members of a
// space are polled, so that no way of ending a membership has to notify the meeting's node.
func (o *ownerRules) enforce(ctx context.Context) {
	r := o.room
	r.mu.Lock()
	last, readAt, revision := o.ownership, o.readAt, o.revision
	r.mu.Unlock()
	isCurrent := revision == o.readRevision() && time.Since(readAt) < renewalInterval
	var refusal *wire.Error
	if !isCurrent || last.closure != "" || (ownerStore{r.svc}).isSuspended(last) || !o.hasSameMembers(ctx, last) {
		refusal = o.refresh(ctx, nil)
	}
	if !r.departed.Load() {
		o.closeCanceledLobby(ctx)
	}
	switch {
	case r.departed.Load():
	case refusal != nil && refusal.Code == wire.RoomClosed:
		o.endMeeting(ctx, refusal)
	case last.space != "":
		_ = r.admission.admitColleagues(ctx, roomgate.NoOperation, decider{}) // new members; repeated at the next tick
		for _, sess := range o.listSubstituteHosts() {
			_ = moderation{room: r, host: sess}.changeRole(ctx, roomgate.NoOperation, sess, wire.RoleHost) // repeated likewise
		}
	}
}

// hasSameMembers reports whether the room has no space, or one whose members are known to be unchanged.
func (o *ownerRules) hasSameMembers(ctx context.Context, last ownership) bool {
	if last.space == "" {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, sweepInterval)
	defer cancel()
	spaces := ownerStore{o.room.svc}.findSpaces()
	return spaces != nil && spaces.HasMembers(ctx, last.space, last.members)
}

// listSubstituteHosts returns the moderators in a meeting that has no host, and whose organizer is no
// longer a member. An OAuth client does not host for its user. It takes the room's lock.
func (o *ownerRules) listSubstituteHosts() (moderators []*Session) {
	o.room.mu.Lock()
	defer o.room.mu.Unlock()
	if !o.excludes(o.account) {
		return nil
	}
	for _, sess := range o.room.seated {
		switch p := &sess.principal; {
		case !p.isPerson():
		case p.Role == wire.RoleHost:
			return nil
		case p.Role == wire.RoleParticipant && o.isHost(p.Account) && !strings.HasPrefix(p.ID, credential.OAuthPrefix):
			moderators = append(moderators, sess)
		}
	}
	return moderators
}

func (o *ownerRules) endMeeting(ctx context.Context, why *wire.Error) {
	r, final := o.room, &wire.Removed{Reason: wire.RemovedClosed}
	switch why.Cause {
	case causes.RoomSuspended:
		final = &wire.Removed{Reason: wire.RemovedByAdmin, Cause: string(grant.AccountEnded)}
	case causes.LinkReplaced:
		final.Cause = why.Cause
	}
	r.log.Info("signaling: ending a meeting whose room is closed or suspended", slog.String("room", r.id), slog.String("cause", why.Message))
	r.admission.access.endMeeting(ctx, roomgate.NoOperation)
	r.encryption.dismissJoiningConnector()
	r.disconnectAll(ctx, roomgate.NoOperation, wire.LobbyClosed, ending{reason: wire.LeftRemoved, final: final, code: wire.CloseRemoved, text: "room closed"})
	_ = r.admission.removals.recordEnd(ctx, roomgate.NoOperation) // afterward, so that no sweep gives another reason; repeated in the background
}

// isPerson reports whether a principal has joined with a join token, unlike a stream or a telephone.
func (p Principal) isPerson() bool { return p.pass.ID != "" && !p.telephone.is }

func (p Pass) isInvited() bool { return strings.HasPrefix(p.ID, invitedPrefix) }

// isOutsider reports whether a person or a caller is in the meeting of a space without being a member.
func (o ownership) isOutsider(p *Principal) bool {
	return o.excludes(p.Account) && (p.isPerson() || p.telephone.is && !p.isStreaming())
}

// limitRole takes from a non-member what a host link grants, so that it has to knock.
func (o *ownerRules) limitRole(p *Principal) {
	if o.space != "" && !p.telephone.is && !o.members.Includes(p.Account) {
		p.Role = wire.RoleParticipant
	}
}

// acceptsRejoin reports whether a valid rejoin token still admits. One that a member got by being a
// member is of no use to anyone who is not.
func (o *ownerRules) acceptsRejoin(p *Principal) bool {
	return !o.excludes(p.Account) || p.telephone.is || p.pass.isInvited() || p.Account == "" && p.credential.Lineages[0].Account == ""
}

// markInvited returns the ID of a rejoin token that a host's decision gives to an account or a guest.
func (o ownership) markInvited(passID, account string) string {
	if o.space != "" && !o.members.Includes(account) {
		return invitedPrefix + passID
	}
	return passID
}

// findEnd returns the reason why a space no longer has a session, stream or viewer in its meeting, or "".
func (o *ownerRules) findEnd(p *Principal) grant.Cause {
	ended := o.excludesIssuer(p.credential)
	if p.isPerson() { // a guest can have entered only by a host's decision
		ended = p.Account != "" && o.excludes(p.Account) && !p.pass.isInvited()
	}
	if ended {
		return grant.MembershipEnded
	}
	return ""
}

// ownerFields follow colleagueFields, whose setting a space overrides. The next node reads the members itself.
var ownerFields = []checkpointField{
	declareRoomField("owner", asOwner, func(r *room) *ownerRules { return &r.admission.owner }),
	deriveOnRestore(func(r *room) { r.admission.owner.restrictPolicy() }),
}
