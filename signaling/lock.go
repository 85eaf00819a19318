package signaling

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
)

// A lock belongs to the room, so it outlasts an empty room and a restart. Only the end of the meeting during
// which it was set clears it. That meeting is stored among the records of removals, and so one write stores
// both an end and its effect on the lock.

// setLock locks or unlocks a policy of the room. The room's lock is held.
func (a *roomAdmission) setLock(d *Door, locked bool) {
	if locked && !d.Locked {
		d.changeRemovals(func(list *removal.List) {
			// The lock follows every viewer token and link so far, even one from a node whose clock is ahead.
			tokenMs := restrictions{*list, &a.access.meeting}.describeViewerToken(true).Epoch
			linkMs := a.removals.FindLink(a.room.encryption.group.Link.ID()).LockedMs
			list.ReplaceRestriction(removal.Lock, max(a.access.meeting.lastEpoch, 1), time.UnixMilli(max(time.Now().UnixMilli(), tokenMs, linkMs)))
		})
	}
	d.Locked = locked
}

// includesLock reports whether the room was last locked during the current meeting, or during one that was
// merged into it after a partition.
func (r restrictions) includesLock() bool {
	epoch := r.list.FindRestriction(removal.Lock).Epoch
	return r.includes(removal.Lock) || epoch != 0 && slices.ContainsFunc(r.list.ListSides(), func(s removal.Side) bool {
		return s.Running && s.Locked && epoch >= s.FirstEpoch && r.meeting.firstEpoch <= s.UntilMs
	})
}

// describeViewerToken returns the claim of a viewer token that is issued now. During a lock, its epoch is later than
// the start of that lock.
func (r restrictions) describeViewerToken(isLocked bool) credential.Meeting {
	m := credential.Meeting{Epoch: r.getViewerEpoch(), Locked: isLocked}
	if isLocked {
		m.Epoch = max(m.Epoch, r.list.FindRestriction(removal.Lock).AtMs+1)
	}
	return m
}

// wasIssuedInLock reports whether an encrypted link, or else a viewer token, was issued during the last lock.
func (r restrictions) wasIssuedInLock(link string, m credential.Meeting) bool {
	if link != "" {
		return m.Locked && r.list.WasCreatedInLock(link, true)
	}
	return m.Locked && m.Epoch > r.list.FindRestriction(removal.Lock).AtMs
}

// isDismissing reports whether the meeting's end is recorded while its sessions or its chat are still there.
// Its lock may be cleared already, so nobody must enter. The room's lock is held.
func (a *roomAdmission) isDismissing() bool {
	return a.removals.isEnding || a.removals.EndsMeeting(1) && slices.ContainsFunc(a.room.seated, func(sess *Session) bool {
		atMs := sess.principal.credential.Admission.AtMs
		return atMs != 0 && a.removals.EndsMeeting(atMs)
	})
}
