package access

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/signaling/auth"
)

// AccountPath is where users list and revoke their own grants.
const AccountPath = "/api/v1/grants"

type (
	grantPath struct {
		ID string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
	}
	response[T any] struct{ Body T }
)

// accountAPI serves signed-in users the grants that they have issued.
type accountAPI struct {
	grants *Grants
	audit  func(activity.Entry)
}

// NewAccountHandler serves AccountPath and the paths below it. Wrap it in
// auth.Accounts.Middleware.
func NewAccountHandler(grants *Grants, audit func(activity.Entry)) http.Handler {
	a := accountAPI{grants, audit}
	api := httpapi.New(httpapi.Config{Title: "Sotto grants API", DescriptionPath: AccountPath + "/openapi.json", Security: httpapi.DPoP})
	errs := httpapi.Errors{Process: "node", Log: grants.cfg.Log}
	describe := func(id, method, path, summary string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: AccountPath + path, Summary: summary, Security: []map[string][]string{{"token": {}, "dpop": {}}}}
	}
	httpapi.Register(api, errs, describe("list-own-grants", http.MethodGet, "", "List the grants that you have issued"), a.listGrants)
	httpapi.Register(api, errs, describe("revoke-own-grant", http.MethodDelete, "/{id}", "Revoke a grant that you have issued"), a.revokeGrant)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		api.Mux.ServeHTTP(w, r)
	})
}

// requireAccount returns the caller's account. An application that acts for it is refused.
func requireAccount(ctx context.Context) (string, error) {
	l := auth.GetCaller(ctx).Issuer.Lineage
	switch {
	case l.Account == "":
		return "", problem.New(http.StatusUnauthorized, "not signed in", "send the cloud token of an account with a DPoP proof")
	case strings.HasPrefix(l.Device, token.IntegrationDevicePrefix):
		return "", problem.New(http.StatusForbidden, "an application cannot manage the grants of its user", "")
	}
	return l.Account, nil
}

func (a accountAPI) listGrants(ctx context.Context, filter *grant.Filter) (*response[grant.GrantPage], error) {
	account, err := requireAccount(ctx)
	if err != nil {
		return nil, err
	}
	if filter.Account = cmp.Or(filter.Account, account); filter.Account != account {
		return nil, problem.New(http.StatusForbidden, "this route lists only your own grants", "administrators use GET /admin/v1/grants")
	}
	page, err := a.grants.List(ctx, *filter)
	return &response[grant.GrantPage]{page}, err
}

func (a accountAPI) revokeGrant(ctx context.Context, in *grantPath) (*response[grant.Grant], error) {
	account, err := requireAccount(ctx)
	if err != nil {
		return nil, err
	}
	g, err := a.grants.Get(ctx, in.ID)
	if errors.Is(err, grant.ErrNotFound) || err == nil && g.Issuer.Account != account {
		return nil, problem.New(http.StatusNotFound, grant.ErrNotFound.Error(), "GET "+AccountPath+" lists your grants")
	}
	if err == nil && g.Ended != grant.Revoked {
		if err = a.grants.Revoke(ctx, g.ID); err == nil {
			a.audit(activity.Entry{Kind: activity.Admin, Event: "revoke-grant", Actor: account, Object: g.ID + " " + string(g.Kind)})
		}
	}
	g.Ended, g.Transferable = grant.Revoked, false
	return &response[grant.Grant]{g}, err
}
