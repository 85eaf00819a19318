package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
)

// The decisions of hosts about a broadcast, a viewer link and captions are stored among the room's records of
// removals, because a meeting outlasts an empty room and a restart. The room's lock is held in this file.

// recordRemoval keeps a broadcast or a captions connector that is being removed from coming back. The caller
// stores the records.
func (b *roomBroadcast) recordRemoval(target *Session) {
	switch a := &b.room.admission; {
	case target.broadcast != nil && target.broadcast.isEncrypted():
		b.link.recordRevocation(string(target.participant))
	case a.access.meeting.phase == meetingOver: // the present epoch is that of the next meeting
	case target.broadcast != nil:
		a.replaceRestriction(removal.EndedBroadcast, max(a.access.meeting.lastEpoch, 1))
	case target.principal.isCaptionsConnector():
		a.replaceRestriction(removal.StoppedCaptions, max(a.access.meeting.lastEpoch, 1))
	}
}

func (a *roomAdmission) replaceRestriction(name string, epoch int64) {
	policy := a.policy
	policy.changeRemovals(func(list *removal.List) { list.ReplaceRestriction(name, epoch, time.Now()) })
	a.applyPolicy(policy)
}

// isBlocked reports whether the plaintext broadcast of this meeting was ended.
func (b *roomBroadcast) isBlocked() bool {
	return b.state.Blocked() || b.room.admission.getRestrictions().includes(removal.EndedBroadcast)
}

// isAudienceRemoved reports whether the records end the present audience, or its viewers with that
// credential.
func (b *roomBroadcast) isAudienceRemoved(c credential.Credential) bool {
	if a := b.audience; a != nil && a.isEncrypted() {
		return b.link.isRevoked(string(a.session.participant))
	}
	return b.isBlocked() || b.room.admission.getRestrictions().coversToken(removal.RevokedLinks, c)
}

// isStopped reports whether the last captions connector of this meeting was removed.
func (c *roomCaptioner) isStopped() bool {
	return c.stopped || c.room.admission.getRestrictions().includes(removal.StoppedCaptions)
}

// clearStop notes that a host starts a captions connector.
func (c *roomCaptioner) clearStop() {
	c.stopped = false
	if a := &c.room.admission; c.isStopped() {
		a.replaceRestriction(removal.StoppedCaptions, removal.Lifted)
		a.removals.saveLater()
	}
}

// recordCreation stores when a link was first created and whether the room was locked, so that the link has the
// same standing when a host registers it again after a restart.
func (l *roomViewerLink) recordCreation(id string) {
	if a := &l.room.admission; !a.removals.FindLink(id).IsKnown {
		a.removals.record(a.removals.ListCreationRecords(id, max(a.removals.GetNextTime("", time.Now()), a.access.links), a.policy.Locked)...)
		a.removals.saveLater()
	}
}

// recordRevocation reports whether the revocation is new. The caller then stores the records.
func (l *roomViewerLink) recordRevocation(id string) bool {
	if r, known := l.room.admission.removals.Find(id); known && r.Cause.IsRemoval() {
		return false
	}
	l.room.admission.removals.record(removal.Record{Key: id, Cause: removal.ByHost, AtMs: time.Now().UnixMilli()})
	return true
}

func (l *roomViewerLink) isRevoked(id string) bool {
	return l.room.admission.removals.FindLink(id).IsRevoked
}

// hasEnded reports whether a link was revoked, or is older than an end of the meeting or a reset of the room's
// links. The generation of those links is the time of the last reset (see nextGeneration). A link that is to be
// restored has also ended if the room has no record of it.
func (l *roomViewerLink) hasEnded(id string, restores bool) bool {
	a := &l.room.admission
	link := a.removals.FindLink(id)
	if !link.IsKnown {
		return restores
	}
	return link.IsRevoked || a.removals.EndsMeeting(link.CreatedMs) || a.access.links > link.CreatedMs
}
