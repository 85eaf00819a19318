package groups

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var getName = core.Domain.Query(`SELECT name, deleted FROM (SELECT id, organisation, name, FALSE AS deleted FROM id_group
	UNION ALL SELECT id, organisation, name, TRUE FROM id_removed_group) AS g WHERE id = ? AND organisation = ? ORDER BY deleted LIMIT 1`)

type (
	groupNamesIn struct {
		Organisation string   `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
		IDs          []string `query:"ids" maxItems:"100"`
	}
	groupName struct {
		ID      string `json:"id"`
		Name    string `json:"name"`
		Deleted bool   `json:"deleted,omitempty"`
	}
	groupNames struct {
		Groups []groupName `json:"groups" nullable:"false" doc:"Unknown IDs are omitted."`
	}
)

func (g *Service) registerNames(api huma.API) {
	needs := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}
	huma.Register(api, route.Describe("look-up-groups", http.MethodGet, "/v1/group-names", "Get the names of groups, including deleted ones", needs, 200, 400, 404),
		func(ctx context.Context, in *groupNamesIn) (*route.Body[groupNames], error) {
			organisation, err := search.ResolveScope(core.CallerOf(ctx), in.Organisation, in.IDs...)
			if err != nil {
				return nil, err
			}
			return route.Respond(core.Read(ctx, g.core, func(tx *store.Tx) (groupNames, error) { return readNames(tx, organisation, in.IDs) }))
		})
}

func readNames(tx *store.Tx, organisation string, ids []string) (groupNames, error) {
	out := groupNames{Groups: []groupName{}}
	for _, id := range ids {
		found := groupName{ID: id}
		if err := tx.One(getName, []any{id, organisation}, &found.Name, &found.Deleted); err == nil {
			out.Groups = append(out.Groups, found)
		} else if !errors.Is(err, store.ErrNone) {
			return out, err
		}
	}
	return out, nil
}
