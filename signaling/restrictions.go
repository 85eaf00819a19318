package signaling

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var (
	errHostLinkEnded = &wire.Error{
		Code: wire.Unauthorized, Message: "a host who joined with this host link was removed", Hint: "ask the room's owner for a new host link",
	}
	errHostTokenSuspended = &wire.Error{
		Code: wire.Unauthorized, Message: "a host who joined with this host token was removed", Hint: "try again when the meeting has ended, or sign in as the room's owner",
	}
)

// restrictions is what a room's removals mean for its link and its host tokens in the current meeting.
type restrictions struct {
	list    removal.List
	meeting *meetingRecord
}

// getRestrictions returns a view that is valid while the room's lock is held.
func (a *roomAdmission) getRestrictions() restrictions {
	return restrictions{a.removals.List, &a.access.meeting}
}

func (r restrictions) includes(name string) bool {
	return r.meeting.includes(credential.Meeting{Epoch: r.list.FindRestriction(name).Epoch})
}

// screensNewcomers reports whether those who have only the link or the code wait for a host.
func (r restrictions) screensNewcomers() bool { return r.includes(removal.Newcomers) }

// checkHostToken refuses a credential that derives from the host token of a removed host.
func (r restrictions) checkHostToken(c credential.Credential) *wire.Error {
	switch isLink := strings.HasPrefix(c.HostToken, credential.HostLinkPrefix); {
	case isLink && r.includes(c.HostToken):
		return errHostLinkEnded
	case r.includes(c.HostToken), r.includes(credential.FindLinkParent(c.HostToken)):
		return errHostTokenSuspended
	}
	return nil
}

// voidsAdmission reports whether an earlier admission may be a spare one of a person who was removed, as from a
// second tab. Only those who were in the meeting at the removal are known to be somebody else.
func (r restrictions) voidsAdmission(p *Principal) bool {
	admission, hostToken := p.credential.Admission, credential.FindHostToken(p.pass.ID)
	return slices.ContainsFunc([]string{removal.Newcomers, hostToken, credential.FindLinkParent(hostToken)}, func(name string) bool {
		return r.includes(name) && r.list.WasAbsentAt(r.list.FindRestriction(name), admission.Person, admission.AtMs)
	})
}

// restrictLinks keeps a removed participant from returning by the link, the code or its host token. by is nil
// for the administrator. The room's lock is held, and the caller stores the policy.
func (a *roomAdmission) restrictLinks(target, by *Session) {
	p := &target.principal
	if p.application != nil || p.isStreaming() || isAudience(target.broadcast, *p) {
		return
	}
	policy, screened := a.policy, a.getRestrictions().screensNewcomers()
	policy.changeRemovals(func(list *removal.List) {
		current := removal.Restriction{Epoch: max(a.access.meeting.lastEpoch, 1), AtMs: max(list.GetNextTime("", time.Now()), p.credential.Admission.AtMs)}
		list.Restrict(removal.Newcomers, current)
		if hostToken := credential.FindHostToken(p.pass.ID); strings.HasPrefix(hostToken, credential.HostLinkPrefix) {
			list.Restrict(hostToken, removal.Restriction{Epoch: removal.Lasting, AtMs: current.AtMs})
		} else if strings.HasPrefix(hostToken, credential.SharedHostPrefix) && a.maySuspendOwner(by) {
			list.Restrict(hostToken, current)
		}
		for _, sess := range a.room.members {
			if other := sess.principal; other.pass.ID != "" && !other.isStreamOut() && !isAudience(sess.broadcast, other) && sess != target {
				list.Add(removal.Record{Key: removal.StayedKey(other.credential.Admission.Person), Cause: removal.Stayed, AtMs: current.AtMs})
			}
		}
	})
	if a.applyPolicy(policy); !screened {
		a.announcePolicy("")
	}
}

// maySuspendOwner reports whether a removal may suspend a token that the room's creator has too. A host whom the
// creator has appointed must not lock out a creator who has no other way in.
func (a *roomAdmission) maySuspendOwner(by *Session) bool {
	if by == nil || a.owner.account != "" || a.owner.space != "" {
		return true
	}
	hostToken := credential.FindHostToken(by.principal.pass.ID)
	return hostToken != "" && !strings.HasPrefix(hostToken, credential.HostLinkPrefix)
}

// admitUnscreened admits those who had to knock only because of a meeting that has ended since. A host who is
// present decides instead. It takes the room's lock.
func (a *roomAdmission) admitUnscreened(ctx context.Context) {
	r := a.room
	r.mu.Lock()
	due := a.wasScreening && a.isOpen() && len(r.hosts()) == 0
	a.wasScreening = a.getRestrictions().screensNewcomers()
	r.mu.Unlock()
	if due {
		_, _ = r.lobby.resolveKnocks(ctx, roomgate.NoOperation, nil, wire.LobbyAdmitted, decider{}) // the next host sees the others
	}
}

// checkHostToken is restrictions.checkHostToken on any node. Without the database it accepts the
// credential, which the meeting's node checks again.
func (t roomTokens) checkHostToken(ctx context.Context, c credential.Credential) (refusal *wire.Error, err error) {
	if c.HostToken == "" || strings.HasPrefix(c.HostToken, credential.PrivateHostPrefix) {
		return nil, nil
	}
	if r := t.svc.room(t.room); r != nil {
		r.mu.Lock()
		loaded := r.admission.loaded && r.admission.access.loaded
		if loaded {
			r.admission.access.expireMeeting()
			refusal = r.admission.getRestrictions().checkHostToken(c)
		}
		r.mu.Unlock()
		if loaded {
			return refusal, nil
		}
	}
	policy, err := t.svc.cfg.Rooms.Door(ctx, t.room)
	if list := policy.parseRemovals(); err == nil && list.HasRestrictions() {
		var a accessRecord
		a, err = t.svc.access.load(ctx, t.room, nil)
		refusal = restrictions{list, &a.meeting}.checkHostToken(c)
	}
	if errors.Is(err, ErrDatabaseUnavailable) {
		err = nil
	}
	return refusal, err
}

// CheckIssuers refuses a credential if it derives from a former member of the room's space, or
// from the host token of a removed host. The room ID must be canonical.
func CheckIssuers(ctx context.Context, s *Service, room string, c credential.Credential) error {
	if err := (ownerStore{s}).checkMembers(ctx, room, c); err != nil {
		return err
	}
	refusal, err := roomTokens{s, room}.checkHostToken(ctx, c)
	if refusal != nil {
		return refusal
	}
	return err
}
