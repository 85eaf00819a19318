package spaces

import (
	"context"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// GroupTable has the directory groups that spaces follow.
var GroupTable = groupsync.NewTable(Domain, "msg", "space", "account")

var (
	skipNotices     = Domain.Query(`UPDATE msg_member SET last_read = ? WHERE space = ? AND last_read = ?`)
	getContactScope = Domain.Query(`SELECT domain, external FROM msg_space WHERE id = ?`)
)

// FollowedGroups changes the spaces whose members follow a directory group, by the same rules as the KMS.
type FollowedGroups struct{ Spaces Spaces }

// SetGroup records a moderator's choice of a group of a size, or of none if its ID is empty. A change
// makes the members' clients ask the KMS which group the space follows.
func (g FollowedGroups) SetGroup(ctx context.Context, actor, id, group string, size int) error {
	return g.Spaces.cfg.update(ctx, actor, id, func(t *transaction) error {
		switch acting, err := IsActingModerator(t.Tx, id, actor); {
		case err != nil:
			return err
		case t.space.Kind == wire.Direct:
			return wire.Errorf(wire.CodeBadRequest, "%v", membership.ErrFixed)
		case t.space.Role != wire.Moderator || wire.DomainOf(actor) != t.space.Domain || wire.IsBot(actor):
			return wire.Errorf(wire.CodeForbidden, "only a moderator who is a person of %s can choose the group", t.space.Domain)
		case acting:
			return wire.Errorf(wire.CodeForbidden, "%v", membership.ErrActingFollowing)
		}
		if link, err := GroupTable.ReadLink(t.Tx, id); err != nil || link.Group == group {
			return err
		}
		if err := t.cfg.Quotas.chargeActor(t, "", 0, size); err != nil {
			return err
		}
		if err := GroupTable.SaveLink(t.Tx, groupsync.Link{Space: id, Domain: t.space.Domain, Group: group}); err != nil {
			return err
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}

// UpdateMembers runs write in a transaction on a space.
func (g FollowedGroups) UpdateMembers(ctx context.Context, id string, write func(*store.Tx, groupsync.ChangeFunc) error) error {
	if err := g.Spaces.cfg.refreshBotOwners(ctx, id); err != nil {
		return err
	}
	return g.Spaces.Maintain(ctx, id, func(e Editor) error {
		return write(e.Tx(), func(add, remove []string) ([]string, error) {
			members, err := readMembers(e.Tx(), id)
			if err != nil {
				return nil, err
			}
			return newRoster(e.t, members).applyGroupChange(add, remove)
		})
	})
}

// CheckJoiners returns the joiners that are not members, and those of them that the contact rules would
// refuse once the accounts that the KMS has authorized have joined. It changes nothing.
func (g FollowedGroups) CheckJoiners(ctx context.Context, id string, authorized, joiners []string) (absent, refused []string, err error) {
	err = g.Spaces.cfg.Database.View(ctx, func(tx *store.Tx) error {
		absent, refused = nil, nil
		t := &transaction{Tx: tx, cfg: g.Spaces.cfg, space: wire.Space{ID: id, Kind: wire.Group}}
		if err := tx.One(getContactScope, []any{id}, &t.space.Domain, &t.space.External); errors.Is(err, store.ErrNone) {
			return nil // a KMS resource need not be a space
		} else if err != nil {
			return err
		}
		members, err := readMembers(tx, id)
		if err != nil {
			return err
		}
		r := newRoster(t, members)
		for i, account := range slices.Concat(authorized, joiners) {
			if r.roles[account] != "" || wire.DomainOf(account) != t.space.Domain {
				continue
			}
			err := r.checkMember(account)
			if _, isRefusal := errors.AsType[*wire.Problem](err); err != nil && !isRefusal {
				return err
			}
			if i < len(authorized) {
				continue
			}
			if absent = append(absent, account); err != nil {
				refused = append(refused, account)
			}
		}
		return nil
	})
	return absent, refused, err
}

// addAdmissible skips the accounts for which there is no room, or that the contact rules refuse.
func (r *roster) addAdmissible(members []wire.Member) error {
	for _, m := range members {
		err := r.add([]wire.Member{m})
		if _, refused := errors.AsType[*wire.Problem](err); err != nil && !refused {
			return err
		}
	}
	return nil
}

// addRequested adds the members of a client's change. A repair also names the waiting joiners of the
// followed group that a KMS of version 0.5.0 has added, who must not hold up the others.
func (r *roster) addRequested(members []wire.Member, isRepair bool) error {
	link, err := GroupTable.ReadLink(r.t.Tx, r.t.space.ID)
	if err != nil {
		return err
	} else if isRepair && link.State == groupsync.StateWaiting {
		return r.addAdmissible(members)
	}
	return r.add(members)
}

// removeWithoutDeparture removes accounts that the KMS removes by itself. For a suspended one,
// roster.remove would leave a departure for clients to repeat at the KMS.
func (r *roster) removeWithoutDeparture(accounts []string) error {
	for _, account := range accounts {
		if found, err := r.t.Exec(deleteLeaver, r.t.space.ID, account); err != nil {
			return err
		} else if found > 0 {
			r.removedLeavers, r.changed = append(r.removedLeavers, account), true
		}
	}
	return r.remove(accounts)
}

func (r *roster) applyGroupChange(add, remove []string) (added []string, _ error) {
	t := r.t
	if err := r.removeWithoutDeparture(remove); err != nil {
		return nil, err
	}
	if err := r.removeOwnedBots(""); err != nil {
		return nil, err
	}
	joiners := make([]wire.Member, len(add))
	for i, account := range add {
		joiners[i] = wire.Member{Account: account, Role: wire.Participant}
	}
	if err := r.addAdmissible(joiners); err != nil {
		return nil, err
	}
	if !r.changed {
		return nil, nil
	}
	if err := keepActingModerator(t.Tx, t.space.ID); err != nil {
		return nil, err
	}
	if err := r.save(); err != nil {
		return nil, err
	}
	sender, last := wire.NameUnknownSender(t.space.Domain), t.space.Sequence
	if err := t.appendNoticeFrom(sender, wire.Left, r.left); err != nil {
		return nil, err
	}
	if err := t.appendNoticeFrom(sender, wire.Joined, r.joined); err != nil {
		return nil, err
	}
	// Otherwise every change of staff would make the space unread for the whole company.
	_, err := t.Exec(skipNotices, t.space.Sequence, t.space.ID, last)
	return r.joined, err
}

// markIndividuals lets the participants that another member adds stay when they leave the followed group.
func markIndividuals(tx *store.Tx, space, actor string, change wire.MemberChange) error {
	for _, m := range change.Add {
		if m.Role == wire.Participant && m.Account != actor && !change.IsRepair() {
			if err := GroupTable.MarkIndividual(tx, space, m.Account); err != nil {
				return err
			}
		}
	}
	return nil
}
