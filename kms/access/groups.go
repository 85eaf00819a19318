package access

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/joincheck"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	groupTable    = groupsync.NewTable(keyring.Domain, "kr", "resource", "subject")
	listSubjects  = keyring.Domain.Query(`SELECT subject FROM kr_member WHERE resource = ?`)
	findLinkOfKey = keyring.Domain.Query(`SELECT l.space FROM kr_key k JOIN kr_group_link l ON l.space = k.resource WHERE k.id = ?`)
)

func (m *Members) newGroupSyncer(identity *issuer.Follower) *groupsync.Syncer {
	return groupsync.New(groupsync.Config{
		Table: groupTable, View: m.cfg.Store.View, MaxAge: groupsync.Lead, Log: m.cfg.Log,
		FetchGroup: identity.FetchGroup, Statuses: m.directory.Statuses, Leavers: m.Reconciler, ListRefused: m.listRefusedJoiners,
		Update: func(ctx context.Context, resource string, _ []string, write func(*store.Tx, groupsync.ChangeFunc) error) error {
			return keyring.FollowedGroups{Keyring: m.Keyring, Actor: "directory-group"}.UpdateMembers(ctx, resource, write)
		},
	})
}

func (m *Members) listRefusedJoiners(ctx context.Context, resource string, joiners []string) ([]string, error) {
	request := joincheck.Request{Space: resource, Joiners: joiners}
	if err := m.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		request.Members, err = store.All(tx, listSubjects, []any{resource}, func(row store.Row) (subject string, err error) {
			err = row.Scan(&subject)
			return subject, err
		})
		return err
	}); err != nil {
		return nil, err
	}
	return m.cfg.Joins.ListRefused(ctx, request)
}

// catchUp applies the state of accounts, and the directory group, to a resource that a user asks for.
func (m *Members) catchUp(ctx context.Context, caller wire.Caller, resource wire.URI) error {
	if caller.Service != "" {
		return nil
	}
	if err := m.Reconciler.CatchUp(ctx, m.selectRoster(resource)); err != nil {
		return toRefusal(err)
	}
	return m.catchUpGroup(ctx, resource.ID.String())
}

func (m *Members) catchUpGroup(ctx context.Context, resource string) error {
	if m.Groups.CatchUp(ctx, resource) != nil { // Groups.Run logs the cause
		return wire.Refuse(wire.StatusUnavailable, "the KMS is sealed, or its database is unavailable; try again")
	}
	return nil
}

// QueryMembers catches up first, like Resource.
func (m *Members) QueryMembers(ctx context.Context, caller wire.Caller, resource wire.URI, query wire.MemberQuery) (wire.Resource, []wire.MemberChange, error) {
	if err := m.catchUp(ctx, caller, resource); err != nil {
		return wire.Resource{}, nil, err
	}
	return m.Memberships.QueryMembers(ctx, caller, resource, query)
}

// Key catches up after a refusal, because the caller may just have joined the group of the key's resource.
func (m *Members) Key(ctx context.Context, caller wire.Caller, uri wire.URI) (wire.Key, error) {
	key, err := m.Keyring.Key(ctx, caller, uri)
	if caller.Service != "" || !errors.Is(err, wire.Refuse(wire.StatusForbidden, "")) {
		return key, err
	}
	var resource string
	if m.cfg.Store.View(ctx, func(tx *store.Tx) error { return tx.One(findLinkOfKey, []any{uri.ID.String()}, &resource) }) != nil {
		return key, err
	}
	if err := m.catchUpGroup(ctx, resource); err != nil {
		return key, err
	}
	return m.Keyring.Key(ctx, caller, uri)
}

// FollowGroup makes a resource follow a directory group, or none, and applies the group's members.
func (m *Members) FollowGroup(ctx context.Context, caller wire.Caller, resource wire.URI, id string) error {
	// This applies the last changes of the previous group, and keeps non-members from probing for groups.
	_, _, err := m.QueryMembers(ctx, caller, resource, wire.MemberQuery{})
	if err != nil {
		return err
	}
	var group issuer.GroupMembers
	if id != "" {
		group, err = m.Groups.CheckGroup(ctx, m.cfg.Host, id)
	}
	if errors.Is(err, groupsync.ErrUnavailable) {
		return wire.Refuse(wire.StatusUnavailable, err.Error())
	} else if err != nil {
		return wire.Refuse(wire.StatusConflict, err.Error())
	}
	followed := wire.FollowedGroup{ID: id, Name: group.Name}
	if err := (keyring.FollowedGroups{Keyring: m.Keyring}).SetGroup(ctx, caller, resource, followed, len(group.Active)); err != nil {
		return err
	}
	return m.catchUpGroup(ctx, resource.ID.String())
}
