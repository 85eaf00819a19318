package spaces

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/membership"
)

var (
	demoteModerators = Domain.Query(`UPDATE msg_member SET role = 'participant', acting = FALSE WHERE space = ? AND role = 'moderator'`)
	listUnmoderated  = Domain.Query(`SELECT s.id FROM msg_space s WHERE s.pair IS NULL AND s.members > 0 AND NOT s.deleted
		AND NOT EXISTS (SELECT 1 FROM msg_member m WHERE m.space = s.id AND m.role = 'moderator')`)
)

func toMembership(members []wire.Member) []membership.Member {
	out := make([]membership.Member, len(members))
	for i, m := range members {
		out[i] = membership.Member{Account: m.Account, Moderator: m.Role == wire.Moderator}
	}
	return out
}

// checkRemovals refuses a participant's removal of the last moderator.
func (r *roster) checkRemovals(members []wire.Member, removed []string) error {
	if r.roles[r.t.actor] == wire.Moderator || !slices.ContainsFunc(removed, func(account string) bool { return r.roles[account] == wire.Moderator }) {
		return nil
	}
	if err := (membership.Space{Domain: r.t.space.Domain}).CheckModeratorRemoval(toMembership(members), removed...); err != nil {
		return wire.Errorf(wire.CodeForbidden, "%v", err)
	}
	return nil
}

// CopyRoles gives the members of a group the roles that they have at the KMS, and returns the resulting
// epoch. The caller must have verified that the KMS named the moderators during the epoch.
//
// It changes nothing if the copy would call for an election. A participant can cause one by removing
// different moderators at the two servers, and could win it.
func (m Members) CopyRoles(ctx context.Context, actor, id string, epoch int64, moderators []Assignment) (next int64, err error) {
	err = m.cfg.update(ctx, actor, id, func(t *transaction) error {
		switch next = t.space.Epoch; {
		case t.space.Kind == wire.Direct:
			return wire.Errorf(wire.CodeBadRequest, "%v", membership.ErrFixed)
		case epoch != t.space.Epoch:
			return wire.Errorf(wire.CodeStaleEpoch, "the members have changed: fetch a new challenge")
		}
		election, err := readElection(t.Tx, id)
		if err != nil || !adoptModerators(&election, moderators) {
			return err
		}
		if election.KeepIncumbent(); len(election.ListChanges()) > 0 {
			return nil
		}
		if _, err := t.Exec(demoteModerators, id); err != nil {
			return err
		}
		for _, moderator := range moderators {
			if _, err := t.Exec(assignRole, wire.Moderator, moderator.Acting, id, moderator.Account); err != nil {
				return err
			}
		}
		if _, err := t.Exec(setIncumbency, election.Incumbency, id); err != nil {
			return err
		}
		next++
		return Editor{t}.startEpoch()
	})
	return next, err
}

// adoptModerators makes exactly the listed members the moderators, and reports whether that is a change.
func adoptModerators(e *membership.Election, moderators []Assignment) (changed bool) {
	isActing := map[string]bool{}
	for _, m := range moderators {
		isActing[m.Account] = m.Acting
	}
	members, wasActing := e.Members, e.Acting
	e.Members, e.Acting = nil, nil
	for _, m := range members {
		acting, moderator := isActing[m.Account]
		e.AddMember(m.Account, moderator, acting)
	}
	return !slices.Equal(members, e.Members) || !slices.Equal(wasActing, e.Acting)
}

// AppointMissingModerators gives a moderator to each group that has members but none, by the same rule as
// the KMS. Version 1.2.0 stores such groups.
func (s Spaces) AppointMissingModerators(ctx context.Context) error {
	ids, err := Leavers{s}.listTexts(ctx, listUnmoderated)
	for _, id := range ids {
		err = errors.Join(err, s.Maintain(ctx, id, Editor.appointMissingModerator))
	}
	return err
}

func (e Editor) appointMissingModerator() error {
	t := e.t
	election, err := readElection(t.Tx, t.space.ID)
	if err != nil {
		return err
	}
	members, err := readMembers(t.Tx, t.space.ID)
	next := election.Space.FindSuccessor(toMembership(members))
	switch {
	case err != nil || next == "":
		return err
	case election.Vacant:
		err = applyElection(t.Tx, t.space.ID, election)
	default:
		_, err = t.Exec(setRole, wire.Moderator, t.space.ID, next)
	}
	if err != nil {
		return err
	}
	return e.startEpoch()
}
