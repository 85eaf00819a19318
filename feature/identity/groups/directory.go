package groups

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var searchDirectory = core.Domain.Query(`SELECT id, name, (SELECT count(*) FROM id_group_member WHERE group_id = id) FROM id_group
	WHERE organisation = ? AND ` + search.MatchName + ` AND (? OR id IN (SELECT group_id FROM id_group_member WHERE account = ?))
	AND ` + status.IsFollowable + ` ORDER BY length(name), name LIMIT ?`)

// registerDirectory lets a person choose the group that a space follows.
func (g *Service) registerDirectory(api huma.API) {
	huma.Register(api, route.Describe("search-directory-groups", http.MethodGet, "/v1/directory/groups", "Find up to 20 groups that a space can follow", route.Needs{Level: route.SignedIn}, 200, 400, 403),
		func(ctx context.Context, in *struct {
			Search string `query:"search" maxLength:"256" doc:"Words of a name, or parts of them. With open sign-up, only your own groups are found."`
		},
		) (*route.Body[wire.Groups], error) {
			caller := core.CallerOf(ctx)
			if core.IsBot(caller.Account.ID) || caller.Device.IsIntegration() {
				return nil, problem.New(http.StatusForbidden, "bots and integrations cannot search groups", "")
			}
			if err := search.CheckText(in.Search); err != nil {
				return nil, err
			}
			return route.Respond(core.Read(ctx, g.core, func(tx *store.Tx) (wire.Groups, error) { return findGroups(tx, caller, in.Search) }))
		})
}

func findGroups(tx *store.Tx, caller *core.Caller, text string) (wire.Groups, error) {
	organization, err := core.FindOrganisation(tx, caller.Account.Organisation)
	if err != nil {
		return wire.Groups{}, err
	}
	rules, err := core.ParsePolicy(organization.Policy)
	if err != nil {
		return wire.Groups{}, err
	}
	seesAll := rules.SignUp != policy.Open || caller.Roles().May(policy.SeeAccounts)
	q := search.ParseQuery(text)
	found, err := newGroupSource(searchDirectory).ListBest(tx, q, 20, caller.Account.Organisation, q.Pattern, seesAll, caller.Account.ID)
	return wire.Groups{Groups: append([]wire.Group{}, found...)}, err
}
