package identity

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

var searchCustodians = Domain.Query(`SELECT ` + accountColumns + ` FROM id_account WHERE organisation = ?
	AND (email LIKE ? ESCAPE '\' OR lower(name) LIKE ? ESCAPE '\') ORDER BY email LIMIT ?`)

// registerCustodians serves the directory of compliance officers. It includes disabled accounts,
// because legal holds and eDiscovery often concern former employees.
func (d directory) registerCustodians(api huma.API) {
	officer := needs{level: signedIn, right: policy.Discovery}
	huma.Register(api, operation("search-custodians", http.MethodGet, "/v1/custodians", "Find active and disabled accounts (compliance officers)", officer, 200, 400),
		func(ctx context.Context, in *struct {
			Search string `query:"search" maxLength:"254" doc:"Substring of a name or email address."`
			Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"20"`
		},
		) (*body[wire.Directory], error) {
			if !isStorable(in.Search) {
				return nil, problem.New(http.StatusBadRequest, "search must be UTF-8 text", "")
			}
			pattern := "%" + escapeLike.Replace(strings.ToLower(strings.TrimSpace(in.Search))) + "%"
			return give(d.read(ctx, func(tx *store.Tx) ([]accountRow, error) {
				return store.All(tx, searchCustodians, []any{who(ctx).account.organisation, pattern, pattern, in.Limit}, scanAccount)
			}))
		})
}
