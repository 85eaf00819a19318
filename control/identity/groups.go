package identity

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

// maxGroups limits the groups of an organisation, so that the IDs of an account's groups fit one
// response of the secure channel.
const maxGroups = 10_000

var (
	listGroups = Domain.Query(`SELECT id, name, (SELECT count(*) FROM id_group_member WHERE group_id = id) FROM id_group WHERE organisation = ? ORDER BY name`)
	getGroup   = Domain.Query(`SELECT organisation FROM id_group WHERE id = ?`)
	addGroup   = Domain.Query(`INSERT INTO id_group (id, organisation, name) VALUES (?, ?, ?)`)
	dropGroup  = Domain.Query(`DELETE FROM id_group WHERE id = ?`)

	listGroupsOf    = Domain.Query(`SELECT group_id FROM id_group_member WHERE account = ? ORDER BY group_id`)
	addGroupMember  = Domain.Query(`INSERT INTO id_group_member (group_id, account) VALUES (?, ?)`)
	dropGroupMember = Domain.Query(`DELETE FROM id_group_member WHERE group_id = ? AND account = ?`)
)

// readGroupClaim returns the value of token.Claims.Groups for an account.
func readGroupClaim(tx *store.Tx, account string) (string, error) {
	ids, err := store.All(tx, listGroupsOf, []any{account}, scanText)
	return strings.Join(ids, " "), err
}

// groups administers the groups of organisations.
type groups struct{ service *Service }

type (
	groupIn struct {
		Group string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
	}
	groupMember struct {
		Group string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
		User  string `path:"user" maxLength:"64"`
	}
	makeGroup struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.NewGroup
	}
)

func (g groups) register(api huma.API) {
	write := needs{level: administers, right: policy.Accounts}
	const member = "/v1/groups/{group}/members/{user}"
	huma.Register(api, operation("create-group", http.MethodPost, "/v1/groups", "Create a group", write, 201, 400, 404, 409),
		func(ctx context.Context, in *makeGroup) (*body[wire.Group], error) {
			return give(g.create(ctx, in.Organisation, in.Body.Name))
		})
	huma.Register(api, operation("delete-group", http.MethodDelete, "/v1/groups/{group}", "Delete a group", write, 204, 404),
		func(ctx context.Context, in *groupIn) (*nothing, error) { return nil, g.delete(ctx, in.Group) })
	huma.Register(api, operation("add-group-member", http.MethodPut, member, "Add an account to a group", write, 204, 404, 409),
		func(ctx context.Context, in *groupMember) (*nothing, error) { return nil, g.setMember(ctx, in, true) })
	huma.Register(api, operation("remove-group-member", http.MethodDelete, member, "Remove an account from a group", write, 204, 404),
		func(ctx context.Context, in *groupMember) (*nothing, error) { return nil, g.setMember(ctx, in, false) })
}

func readGroups(tx *store.Tx, organisation string) ([]wire.Group, error) {
	return store.All(tx, listGroups, []any{organisation}, func(row store.Row) (g wire.Group, err error) {
		err = row.Scan(&g.ID, &g.Name, &g.Members)
		return g, err
	})
}

// findOrganisation returns the organisation of a group that the caller may see.
func (g groups) findOrganisation(tx *store.Tx, c *caller, group string) (string, error) {
	organisation, err := one(tx, getGroup, scanText, group)
	if errors.Is(err, store.ErrNone) {
		return "", notThere("group")
	} else if err != nil {
		return "", err
	}
	if _, err := g.service.scope(c, organisation); err != nil {
		return "", notThere("group")
	}
	return organisation, nil
}

// change runs f if the caller may still manage accounts, and records the entry that f returns.
func (g groups) change(ctx context.Context, f func(*store.Tx, *caller) (entry, error)) error {
	s, c := g.service, who(ctx)
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return err
		}
		e, err := f(tx, c)
		if err != nil {
			return err
		}
		return s.record(tx, e)
	}))
}

func (g groups) create(ctx context.Context, organisation, name string) (out wire.Group, err error) {
	if organisation, err = g.service.scope(who(ctx), organisation); err != nil {
		return out, err
	}
	if out.Name, err = label(name); err != nil {
		return out, bad(fmt.Errorf("name: %w", err))
	}
	out.ID = "g_" + strings.ToLower(rand.Text()[:8])
	return out, g.change(ctx, func(tx *store.Tx, c *caller) (e entry, err error) {
		if _, err := organisationOf(tx, organisation); errors.Is(err, store.ErrNone) {
			return e, notThere("organisation")
		}
		switch existing, err := readGroups(tx, organisation); {
		case err != nil:
			return e, err
		case len(existing) >= maxGroups:
			return e, problem.New(http.StatusConflict, fmt.Sprintf("an organisation can have %d groups", maxGroups), "")
		case slices.ContainsFunc(existing, func(other wire.Group) bool { return strings.EqualFold(other.Name, out.Name) }):
			return e, problem.New(http.StatusConflict, "a group has this name already", "")
		}
		_, err = tx.Exec(addGroup, out.ID, organisation, out.Name)
		return c.entry("group.create", organisation, out.ID), err
	})
}

func (g groups) delete(ctx context.Context, group string) error {
	return g.change(ctx, func(tx *store.Tx, c *caller) (entry, error) {
		organisation, err := g.findOrganisation(tx, c, group)
		if err == nil {
			_, err = tx.Exec(dropGroup, group)
		}
		return c.entry("group.delete", organisation, group), err
	})
}

func (g groups) setMember(ctx context.Context, in *groupMember, member bool) error {
	return g.change(ctx, func(tx *store.Tx, c *caller) (e entry, err error) {
		organisation, err := g.findOrganisation(tx, c, in.Group)
		if err != nil {
			return e, err
		}
		if a, err := g.service.target(tx, c, in.User); err != nil {
			return e, err
		} else if a.organisation != organisation {
			return e, notThere("user")
		} else if isBot(a.id) {
			return e, problem.New(http.StatusConflict, "a bot is in the groups of its owner", "")
		}
		if !member {
			_, err = tx.Exec(dropGroupMember, in.Group, in.User)
			return c.entry("group.member.remove", organisation, in.Group+": "+in.User), err
		}
		current, err := store.All(tx, listGroupsOf, []any{in.User}, scanText)
		if err == nil && !slices.Contains(current, in.Group) {
			_, err = tx.Exec(addGroupMember, in.Group, in.User)
		}
		return c.entry("group.member.add", organisation, in.Group+": "+in.User), err
	})
}
