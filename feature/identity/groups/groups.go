// Package groups manages groups and their members (id_group, id_group_member, id_removed_group).
package groups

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
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Service administers the groups of organisations.
type Service struct {
	core *core.Core
}

// New returns a Service.
func New(core *core.Core) *Service {
	return &Service{core: core}
}

type (
	Path struct {
		Group string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
	}
	groupMember struct {
		Group string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
		User  string `path:"user" maxLength:"64"`
	}
	newGroupIn struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		Body         wire.NewGroup
	}
)

// Register adds the operations to the API.
func (g *Service) Register(api huma.API) {
	g.registerLists(api)
	g.registerDirectory(api)
	g.registerNames(api)
	write := route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}
	const member = "/v1/groups/{group}/members/{user}"
	huma.Register(api, route.Describe("create-group", http.MethodPost, "/v1/groups", "Create a group", write, 201, 400, 404, 409),
		func(ctx context.Context, in *newGroupIn) (*route.Body[wire.Group], error) {
			return route.Respond(g.create(ctx, core.CallerOf(ctx), in.Organisation, in.Body.Name))
		})
	huma.Register(api, route.Describe("delete-group", http.MethodDelete, "/v1/groups/{group}", "Delete a group", write, 204, 404),
		func(ctx context.Context, in *Path) (*route.Empty, error) {
			return nil, g.delete(ctx, core.CallerOf(ctx), in.Group)
		})
	huma.Register(api, route.Describe("add-group-member", http.MethodPut, member, "Add an account to a group", write, 204, 404, 409),
		func(ctx context.Context, in *groupMember) (*route.Empty, error) {
			return nil, g.setMember(ctx, core.CallerOf(ctx), in, true)
		})
	huma.Register(api, route.Describe("remove-group-member", http.MethodDelete, member, "Remove an account from a group", write, 204, 404),
		func(ctx context.Context, in *groupMember) (*route.Empty, error) {
			return nil, g.setMember(ctx, core.CallerOf(ctx), in, false)
		})
}

func (g *Service) create(ctx context.Context, c *core.Caller, organisation, name string) (out wire.Group, err error) {
	if organisation, err = c.ResolveScope(organisation); err != nil {
		return out, err
	}
	if out.Name, err = input.ParseName(name); err != nil {
		return out, core.BadRequest(fmt.Errorf("name: %w", err))
	}
	out.ID = "g_" + strings.ToLower(rand.Text()[:8])
	return out, g.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (e core.Entry, err error) {
		if _, err := core.FindOrganisation(tx, organisation); errors.Is(err, store.ErrNone) {
			return e, core.NotFound("organisation")
		}
		switch existing, err := List(tx, organisation); {
		case err != nil:
			return e, err
		case len(existing) >= MaxPerOrganisation:
			return e, problem.New(http.StatusConflict, fmt.Sprintf("an organisation can have %d groups", MaxPerOrganisation), "")
		case slices.ContainsFunc(existing, func(other wire.Group) bool { return strings.EqualFold(other.Name, out.Name) }):
			return e, problem.New(http.StatusConflict, "a group has this name already", "")
		}
		err = Insert(tx, out.ID, organisation, out.Name)
		return c.NewEntry("group.create", organisation, out.ID), err
	})
}

func (g *Service) delete(ctx context.Context, c *core.Caller, group string) error {
	return g.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (core.Entry, error) {
		organisation, err := FindVisibleOrganisation(tx, c, group)
		if err == nil {
			err = Delete(tx, group)
		}
		return c.NewEntry("group.delete", organisation, group), err
	})
}

func (g *Service) setMember(ctx context.Context, c *core.Caller, in *groupMember, member bool) error {
	return g.core.UpdateAsCaller(ctx, c, policy.Accounts, func(tx *store.Tx) (e core.Entry, err error) {
		organisation, err := FindVisibleOrganisation(tx, c, in.Group)
		if err != nil {
			return e, err
		}
		if a, err := c.FindAccount(tx, in.User); err != nil {
			return e, err
		} else if a.Organisation != organisation {
			return e, core.NotFound("user")
		} else if core.IsBot(a.ID) {
			return e, problem.New(http.StatusConflict, "a bot is in the groups of its owner", "")
		}
		if !member {
			err = RemoveMember(tx, in.Group, in.User)
			return c.NewEntry("group.member.remove", organisation, in.Group+": "+in.User), err
		}
		current, err := ListOfAccount(tx, in.User)
		if err == nil && !slices.Contains(current, in.Group) {
			err = AddMember(tx, in.Group, in.User)
		}
		return c.NewEntry("group.member.add", organisation, in.Group+": "+in.User), err
	})
}
