package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	groupTable   = groupsync.NewTable(Domain, "kr", "resource", "subject")
	dropSubject  = Domain.Query(`DELETE FROM kr_member WHERE resource = ? AND subject = ?`)
	getLifecycle = Domain.Query(`SELECT bound, state FROM kr_resource WHERE id = ?`)
)

// FollowedGroups changes the resources whose members follow a directory group. The caller obtains the
// groups from the identity service.
type FollowedGroups struct {
	Keyring *Keyring
	Actor   string // in the audit log of UpdateMembers
}

// SetGroup records a moderator's choice of a group of a size, or of none if its ID is empty.
func (g FollowedGroups) SetGroup(ctx context.Context, caller wire.Caller, uri wire.URI, group wire.FollowedGroup, size int) error {
	k := g.Keyring
	e := k.entry(caller, "resource.follow", uri)
	if e.Resource, e.Reason = uri.String(), group.ID; group.ID == "" {
		e.Event = "resource.unfollow"
	}
	if refused := k.mayWrite(caller, e); refused != nil {
		return k.answer(ctx, refused)
	}
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, caller, k.local(uri), e)
		if err != nil {
			return err
		}
		if err := r.checkFollowing(tx, caller, e); err != nil {
			return err
		}
		if link, err := groupTable.ReadLink(tx, r.id); err != nil || link.Group == group.ID {
			return err
		}
		if err := k.Quotas.charge(tx, caller, usage{invitations: size}, e); err != nil {
			return err
		}
		if _, err := tx.Exec(setPeer, r.creator, r.id); err != nil { // it can no longer be marked as a direct space
			return err
		}
		if err := groupTable.SaveLink(tx, groupsync.Link{Space: r.id, Domain: k.cfg.Host, Group: group.ID, Name: group.Name}); err != nil {
			return err
		}
		_, err = k.log.Append(tx, e)
		return err
	}))
}

func (r resourceRow) checkFollowing(tx *store.Tx, caller wire.Caller, e audit.Entry) error {
	if err := r.checkChange(caller, membership.Promote, e); err != nil {
		return err
	}
	if recording, err := isRecording(tx, r.id); err != nil {
		return err
	} else if recording || membership.IsBot(caller.User) {
		return refuse(e, wire.Refuse(wire.StatusForbidden, "only a person can choose a group, and only for a space"), "a bot or a recording")
	}
	return r.refuseActing(tx, membership.ErrActingFollowing, e)
}

// UpdateMembers runs write in a transaction. Its second argument changes the members of the resource with
// an ID, rotates the key if it removes any, and returns the accounts for which there was room.
func (g FollowedGroups) UpdateMembers(ctx context.Context, id string, write func(*store.Tx, func(add, remove []string) ([]string, error)) error) error {
	k := g.Keyring
	if err := k.refreshBotOwners(ctx, id); err != nil {
		return err
	}
	defer k.taken(k.uri(wire.Resources, id))()
	return k.update(ctx, func(tx *store.Tx) error {
		return write(tx, func(add, remove []string) ([]string, error) { return g.changeMembers(tx, id, add, remove) })
	})
}

func (g FollowedGroups) changeMembers(tx *store.Tx, id string, add, remove []string) (added []string, err error) {
	k, r := g.Keyring, resourceRow{id: id}
	if err := tx.One(getLifecycle, []any{id}, &r.bound, &r.state); err != nil {
		return nil, err
	} else if r.state == destroyed {
		return nil, groupTable.SaveLink(tx, groupsync.Link{Space: id})
	}
	roster, caller := Roster{Keyring: k, Actor: g.Actor}, wire.Caller{User: g.Actor, Domain: k.cfg.Host, Service: "identity"}
	var left []string
	for _, account := range remove {
		removed, err := roster.removeGroupLeaver(tx, id, account)
		if err != nil {
			return nil, err
		}
		if removed {
			left = append(left, account)
		}
	}
	if len(left) > 0 {
		if err := k.renew(tx, caller, &r); err != nil {
			return nil, err
		}
		if err := k.removeOwnedBots(tx, caller, &r, left...); err != nil {
			return nil, err
		}
	}
	var members int
	if err := tx.One(countMembers, []any{id}, &members); err != nil {
		return nil, err
	}
	if added = add[:min(len(add), max(0, membership.MaxMembers-members))]; len(added)+len(left) == 0 {
		return nil, nil
	}
	if _, err := k.letIn(tx, caller, r, added, wire.Participant); err != nil {
		return nil, err
	}
	return added, roster.keepActingModerator(tx, id)
}

// removeGroupLeaver records the removal in the account's own name, so that it can still join an open resource.
func (o Roster) removeGroupLeaver(tx *store.Tx, resource, account string) (removed bool, _ error) {
	present, presentErr := tx.Exec(dropSubject, resource, account)
	suspended, suspendedErr := tx.Exec(dropLeaver, account, resource)
	if err := errors.Join(presentErr, suspendedErr); err != nil || present+suspended == 0 {
		return false, err
	}
	if err := recordChange(tx, resource, account, account, true, store.Micros(o.Keyring.now())); err != nil {
		return false, err
	}
	_, err := o.Keyring.log.Append(tx, o.newEntry("member.remove", resource, account, "left the directory group"))
	return true, err
}
