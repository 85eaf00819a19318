package directory

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var searchDeleted = core.Domain.Query(`WITH deleted (` + core.AccountColumns + `) AS (` + selectRemoved + `)
	SELECT ` + core.AccountColumns + ` FROM deleted WHERE organisation = ? AND ` + search.MatchAccount + ` ORDER BY email, id LIMIT ?`)

type deletedSearch struct {
	Organisation string   `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	Search       string   `query:"search" maxLength:"254" doc:"Words of a name or email address, or parts of them."`
	IDs          []string `query:"ids" maxItems:"100" doc:"Get these accounts instead of searching."`
	Limit        int      `query:"limit" minimum:"1" maximum:"100" default:"20"`
}

// registerDeleted serves the names that are kept of deleted accounts, with which administrators
// transfer what those owned and search the audit log.
func (d *Service) registerDeleted(api huma.API) {
	needs := route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}
	huma.Register(api, route.Describe("search-deleted-users", http.MethodGet, "/v1/deleted-users", "Find deleted accounts whose names have not been erased", needs, 200, 400, 404),
		func(ctx context.Context, in *deletedSearch) (*route.Body[wire.Directory], error) {
			organisation, err := search.ResolveScope(core.CallerOf(ctx), in.Organisation, append(in.IDs, in.Search)...)
			if err != nil {
				return nil, err
			}
			return route.Respond(d.read(ctx, func(tx *store.Tx) ([]core.Account, error) { return findDeleted(tx, organisation, in) }))
		})
}

func findDeleted(tx *store.Tx, organisation string, in *deletedSearch) (found []core.Account, err error) {
	if len(in.IDs) == 0 {
		q := search.ParseQuery(in.Search)
		return search.NewAccountSource(searchDeleted).ListBest(tx, q, in.Limit, organisation, q.Pattern, q.Pattern)
	}
	for _, id := range in.IDs {
		rows, err := store.All(tx, getRemoved, []any{id}, core.ScanAccount)
		if err != nil {
			return nil, err
		}
		if len(rows) > 0 && rows[0].Organisation == organisation {
			found = append(found, rows[0])
		}
	}
	return found, nil
}
