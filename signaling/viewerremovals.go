package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A person who is removed may have any viewer link that exists, and viewers are anonymous. A removal therefore
// applies to all links and hosts' viewer tokens that were issued until then, including a link that no host has
// registered since a restart. The room's lock is held in this file.

// restrictViewers applies the removal of a participant to the viewer links. The caller stores the records.
func (b *roomBroadcast) restrictViewers(removed *Principal, choice wire.AudienceChoice) {
	if !removed.isPerson() || removed.application != nil || choice == wire.AudienceKeep {
		return
	}
	b.restrictLinks(choice)
}

// restrictLinks closes the links that exist, or revokes them. The caller stores the records.
func (b *roomBroadcast) restrictLinks(choice wire.AudienceChoice) {
	a, link := &b.room.admission, b.room.encryption.group.Link.ID()
	epoch := a.access.meeting.lastEpoch
	openedMs := max(a.removals.FindLink(link).OpenedMs, a.removals.FindLink(removal.PlaintextLinks).OpenedMs)
	tokenMs := a.getRestrictions().describeViewerToken(true).Epoch
	now := removal.Restriction{Epoch: epoch, AtMs: max(a.removals.GetNextTime("", time.Now()), tokenMs, a.access.links, openedMs)}
	policy := a.policy
	policy.changeRemovals(func(list *removal.List) {
		if list.Restrict(removal.ClosedLinks, now); choice == wire.AudienceDisconnect {
			list.Restrict(removal.RevokedLinks, now)
		}
	})
	a.applyPolicy(policy)
}

// getViewerEpoch returns the epoch of a viewer's token that is issued now. Epochs follow the clock, so this one
// is later than every removal so far, and earlier than the next meeting.
func (r restrictions) getViewerEpoch() int64 {
	return max(r.meeting.lastEpoch, r.list.FindRestriction(removal.ClosedLinks).AtMs+1)
}

// coversToken reports whether a viewer's token was issued before the restriction ClosedLinks or RevokedLinks.
// Neither applies to the tokens of the operator and of applications.
func (r restrictions) coversToken(name string, c credential.Credential) bool {
	return c.Meeting.Epoch != 0 && !c.Meeting.Durable && c.Meeting.Epoch <= r.list.FindRestriction(name).AtMs
}

// closesToken reports whether a removal keeps new viewers from using a viewer token.
func (r restrictions) closesToken(c credential.Credential) bool {
	return r.coversToken(removal.ClosedLinks, c) && r.list.FindLink(removal.PlaintextLinks).IsClosed
}

// describeClosure returns what keeps new viewers from the present link, or "".
func (l *roomViewerLink) describeClosure(a *audience) wire.LinkClosure {
	switch admission := &l.room.admission; {
	case !a.isEncrypted():
		if (plaintextLinks{l.room}).isClosed(a) {
			return wire.ClosedByRemoval
		}
	case admission.removals.FindLink(string(a.session.participant)).IsClosed:
		return wire.ClosedByRemoval
	case admission.policy.Locked && !admission.getRestrictions().wasIssuedInLock(a.getLinkID(), a.session.principal.credential.Meeting):
		return wire.ClosedByLock
	}
	return ""
}

// followPolicy tells the participants whether the link admits new viewers, and replaces the rejoin tokens that
// a removal has ended.
func (b *roomBroadcast) followPolicy() {
	a := b.audience
	if a == nil || b.room.departed.Load() {
		return
	}
	if closure := b.link.describeClosure(a); closure != a.announcedClosure {
		a.announcedClosure = closure
		a.session.report(&wire.Updated{Participant: a.session.describe()})
	}
	if atMs := b.room.admission.removals.FindRestriction(removal.ClosedLinks).AtMs; atMs != a.renewedAtMs {
		a.renewedAtMs = atMs
		viewerRejoins{b.room}.renewTokens()
	}
}
