package groups

import (
	"context"
	"math"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const selectMembers = `SELECT ` + core.AccountColumns + ` FROM id_account WHERE `

var (
	searchGroups = core.Domain.Query(`SELECT id, name, (SELECT count(*) FROM id_group_member WHERE group_id = id) FROM id_group
		WHERE organisation = ? AND name > ? AND ` + search.MatchName + ` ORDER BY name LIMIT ?`)
	countMembersUpTo = core.Domain.Query(`SELECT count(*) FROM (SELECT 1 FROM id_group_member WHERE group_id = ? LIMIT ?) AS m`)
	// A small group is read whole and sorted. A large one is found by walking the accounts in order.
	searchSmallGroup = core.Domain.Query(selectMembers + `id IN (SELECT account FROM id_group_member WHERE group_id = ?)
		AND email > ? AND ` + search.MatchAccount + ` ORDER BY email LIMIT ?`)
	searchLargeGroup = core.Domain.Query(selectMembers + `organisation = ? AND (SELECT count(*) FROM id_group_member WHERE group_id = ? AND account = id) > 0
		AND email > ? AND ` + search.MatchAccount + ` ORDER BY email LIMIT ?`)
)

var pageGroupsOfUser = core.Domain.Query(`SELECT id, name FROM id_group
	WHERE id IN (SELECT group_id FROM id_group_member WHERE account = ?) AND name > ? ORDER BY name LIMIT ?`)

// largeGroup is the number of members from which searchLargeGroup is the faster query.
const largeGroup = 5000

type (
	groupListPage struct {
		Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		After        string `query:"after" maxLength:"256" doc:"Name of the last group on the previous page."`
		Search       string `query:"search" maxLength:"256" doc:"Words of a name, or parts of them."`
		Limit        int    `query:"limit" minimum:"1" maximum:"2000" doc:"Omitted: all groups."`
	}
	memberPage struct {
		Group  string `path:"group" pattern:"^[a-z0-9_]{1,64}$"`
		After  string `query:"after" maxLength:"254" doc:"Email address of the last account on the previous page."`
		Search string `query:"search" maxLength:"254" doc:"Words of a name or email address, or parts of them."`
		Limit  int    `query:"limit" minimum:"1" maximum:"500" default:"100"`
	}
)

func (g *Service) registerLists(api huma.API) {
	read := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}
	huma.Register(api, route.Describe("list-groups", http.MethodGet, "/v1/groups", "List groups, ordered by name", read, 200, 400, 404),
		func(ctx context.Context, in *groupListPage) (*route.Body[wire.Groups], error) {
			return route.Respond(g.listGroups(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("list-group-members", http.MethodGet, "/v1/groups/{group}/members", "List the members of a group, ordered by email address", read, 200, 400, 404),
		func(ctx context.Context, in *memberPage) (*route.Body[wire.Users], error) {
			return route.Respond(g.listMembers(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("list-user-groups", http.MethodGet, "/v1/users/{user}/groups", "List the groups of an account, ordered by name", read, 200, 400, 404),
		func(ctx context.Context, in *struct {
			User  string `path:"user" pattern:"^[a-z0-9_]{1,64}$"`
			After string `query:"after" maxLength:"256" doc:"Name of the last group on the previous page."`
			Limit int    `query:"limit" minimum:"1" maximum:"200" default:"100"`
		},
		) (*route.Body[wire.UserGroups], error) {
			if !input.IsStorable(in.After) {
				return nil, problem.New(http.StatusBadRequest, "after must be UTF-8 text", "")
			}
			var found []wire.Named
			err := g.core.View(ctx, func(tx *store.Tx) error {
				a, err := core.CallerOf(ctx).FindAccount(tx, in.User)
				if err != nil {
					return err
				}
				found, err = store.All(tx, pageGroupsOfUser, []any{a.ID, in.After, in.Limit}, func(row store.Row) (g wire.Named, err error) {
					err = row.Scan(&g.ID, &g.Name)
					return g, err
				})
				return err
			})
			return route.Respond(wire.UserGroups{Groups: append([]wire.Named{}, found...)}, g.core.ReportError(ctx, err))
		})
}

func newGroupSource(query store.Query) search.Source[wire.Group] {
	return search.Source[wire.Group]{
		SQL: query,
		Scan: func(row store.Row) (g wire.Group, err error) {
			err = row.Scan(&g.ID, &g.Name, &g.Members)
			return g, err
		},
		Describe: func(g wire.Group) (string, string) { return g.Name, "" },
	}
}

func (g *Service) listGroups(ctx context.Context, c *core.Caller, in *groupListPage) (wire.Groups, error) {
	organisation, err := search.ResolveScope(c, in.Organisation, in.After, in.Search)
	if err != nil {
		return wire.Groups{}, err
	}
	limit := in.Limit
	if limit == 0 {
		limit = math.MaxInt32
	}
	return core.Read(ctx, g.core, func(tx *store.Tx) (wire.Groups, error) {
		q := search.ParseQuery(in.Search)
		found, err := newGroupSource(searchGroups).List(tx, q, limit, organisation, in.After, q.Pattern)
		return wire.Groups{Groups: append([]wire.Group{}, found...)}, err
	})
}

func (g *Service) listMembers(ctx context.Context, c *core.Caller, in *memberPage) (wire.Users, error) {
	if err := search.CheckText(in.After, in.Search); err != nil {
		return wire.Users{}, err
	}
	return core.Read(ctx, g.core, func(tx *store.Tx) (wire.Users, error) {
		organisation, err := FindVisibleOrganisation(tx, c, in.Group)
		if err != nil {
			return wire.Users{}, err
		}
		var members int
		if err := tx.One(countMembersUpTo, []any{in.Group, largeGroup}, &members); err != nil {
			return wire.Users{}, err
		}
		if members < largeGroup {
			return search.ReadUsers(tx, searchSmallGroup, in.Search, in.Limit, in.Group, in.After)
		}
		return search.ReadUsers(tx, searchLargeGroup, in.Search, in.Limit, organisation, in.Group, in.After)
	})
}
