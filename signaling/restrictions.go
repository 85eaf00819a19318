package signaling

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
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
	switch {
	case c.HostToken == "" || !r.includes(c.HostToken):
		return nil
	case strings.HasPrefix(c.HostToken, credential.HostLinkPrefix):
		return errHostLinkEnded
	}
	return errHostTokenSuspended
}

// restrictLinks keeps a removed participant from returning by the link, the code or its host token. The
// room's lock is held, and the caller stores the policy.
func (a *roomAdmission) restrictLinks(target *Session) {
	p, epoch := &target.principal, max(a.access.meeting.lastEpoch, 1)
	if p.application != nil || p.isStreaming() || isAudience(target.broadcast, *p) {
		return
	}
	if hostToken := credential.FindHostToken(p.pass.ID); strings.HasPrefix(hostToken, credential.HostLinkPrefix) {
		a.restrict(hostToken, removal.Lasting)
	} else if strings.HasPrefix(hostToken, credential.SharedHostPrefix) {
		a.restrict(hostToken, epoch)
	}
	if !a.getRestrictions().screensNewcomers() {
		a.restrict(removal.Newcomers, epoch)
		a.announcePolicy("")
	}
}

// restrict puts a restriction in force at once. The room's lock is held.
func (a *roomAdmission) restrict(name string, epoch int64) {
	policy := a.policy
	policy.changeRemovals(func(list *removal.List) { addRestriction(list, name, epoch) })
	a.applyPolicy(policy)
}

func addRestriction(list *removal.List, name string, epoch int64) {
	list.Restrict(name, removal.Restriction{Epoch: epoch, AtMs: max(time.Now().UnixMilli(), list.FindRestriction(name).AtMs+1)})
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
	policy, err := t.svc.cfg.Directory.Door(ctx, t.room)
	if list := policy.parseRemovals(); err == nil && list.FindRestriction(c.HostToken).Epoch != removal.Lifted {
		var a accessRecord
		a, err = t.svc.access.load(ctx, t.room)
		refusal = restrictions{list, &a.meeting}.checkHostToken(c)
	}
	if errors.Is(err, ErrDatabaseUnavailable) {
		err = nil
	}
	return refusal, err
}

// CheckIssuers refuses a credential for a room that derives from a former member of the room's space, or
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
