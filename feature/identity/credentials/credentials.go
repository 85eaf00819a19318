// Package credentials serves the operations that list, revoke and transfer the credentials of the
// identity service, in the terms of package grant. It has no tables.
package credentials

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/feature/identity/grants"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

type (
	listIn struct {
		route.IDPage
		All     bool   `query:"all" doc:"List those of the whole organization, without devices unless kind asks for them."`
		Account string `query:"account" pattern:"^[a-z0-9_]{0,64}$" doc:"List those of this issuer, which may have been deleted."`
		Kind    string `query:"kind" pattern:"^[a-z-]{0,32}$"`
		Subject string `query:"subject" maxLength:"254" doc:"Only those with this subject, such as the address of a reset code."`
	}
	grantPage struct {
		Grants []grant.Grant `json:"grants" nullable:"false"`
		Next   string        `json:"next,omitempty" doc:"The parameter after of the next page."`
	}
)

// Service serves the operations on credentials.
type Service struct {
	core     *core.Core
	sessions *devices.Sessions
	users    *accounts.Users
	factors  *factors.Admin
}

// New returns a Service.
func New(core *core.Core, sessions *devices.Sessions, users *accounts.Users, factors *factors.Admin) *Service {
	return &Service{core: core, sessions: sessions, users: users, factors: factors}
}

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	member := route.Needs{Level: route.SignedInOrOperator}
	huma.Register(api, route.Describe("list-grants", http.MethodGet, "/v1/grants", "List the credentials that you or, for administrators, others have issued", member, 200, 400, 403, 404),
		func(ctx context.Context, in *listIn) (*route.Body[grantPage], error) {
			return route.Respond(core.Read(ctx, s.core, func(tx *store.Tx) (grantPage, error) { return s.listGrants(tx, core.CallerOf(ctx), in) }))
		})
	huma.Register(api, route.Describe("revoke-grant", http.MethodDelete, "/v1/grants/{id}", "Revoke a credential", member, 204, 403, 404),
		func(ctx context.Context, in *route.IDPath) (*route.Empty, error) {
			c := core.CallerOf(ctx)
			return nil, s.core.UpdateAsCaller(ctx, c, policy.Nothing, func(tx *store.Tx) (core.Entry, error) { return s.revokeGrant(tx, c, in.ID) })
		})
	huma.Register(api, route.Describe("revoke-user-grants", http.MethodDelete, "/v1/users/{user}/grants", "Revoke a user's sign-ins, password and second factors, and all that the account and its bots have issued", route.Needs{Level: route.SignedInOrOperator, Right: policy.ShutOut}, 204, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Empty, error) {
			c := core.CallerOf(ctx)
			return nil, s.core.UpdateAsCaller(ctx, c, policy.ShutOut, func(tx *store.Tx) (core.Entry, error) { return s.revokeGrantsOf(tx, c, in.User) })
		})
	s.registerTransfers(api)
}

func (s *Service) listGrants(tx *store.Tx, c *core.Caller, in *listIn) (out grantPage, err error) {
	if err := search.CheckText(in.Subject); err != nil {
		return out, err
	}
	filter := issuance.Filter{Account: in.Account, Kind: in.Kind, Subject: in.Subject, After: in.After, Limit: in.Limit + 1}
	if !in.All && in.Account == "" {
		filter.Account = c.Account.ID
	}
	if filter.Account != c.Account.ID {
		if err := c.RequireRight(policy.SeeAccounts, c.NewEntry("list-grants", c.Account.Organisation, in.Account)); err != nil {
			return out, err
		}
	}
	if filter.Account == "" || !c.Roles().May(policy.Organisations) {
		if filter.Organisation, err = c.ResolveOrganisation(tx, in.Organisation); err != nil {
			return out, err
		}
	}
	found, err := issuance.List(tx, filter, s.core.Now())
	if len(found) > in.Limit {
		found, out.Next = found[:in.Limit], found[in.Limit-1].ID
	}
	out.Grants = make([]grant.Grant, len(found))
	for i, credential := range found {
		out.Grants[i] = credential.Grant
	}
	return out, err
}

// findCredential returns a credential that the caller has issued or administers.
func findCredential(tx *store.Tx, c *core.Caller, id string) (issuance.Credential, error) {
	found, err := issuance.Find(tx, id)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return found, err
	}
	if _, foreign := c.ResolveScope(found.Organisation); err != nil || foreign != nil || found.Issuer.Account != c.Account.ID && !c.Roles().May(policy.ShutOut) {
		return found, core.NotFound("grant")
	}
	return found, nil
}

func (s *Service) revokeGrant(tx *store.Tx, c *core.Caller, id string) (core.Entry, error) {
	found, err := findCredential(tx, c, id)
	e := c.NewEntry("grant.revoke", found.Organisation, id+": "+string(found.Kind)+" for "+found.Subject)
	switch {
	case err != nil:
		return e, err
	case found.Kind == grant.OAuthGrant:
		return e, grants.RevokeApproval(tx, s.sessions, id)
	case found.Kind == grant.Device:
		return e, s.signOutDevice(tx, c, id, e)
	}
	return e, s.sessions.EndCredential(tx, found, grant.Revoked)
}

func (s *Service) revokeGrantsOf(tx *store.Tx, c *core.Caller, account string) (core.Entry, error) {
	a, err := c.FindAccount(tx, account)
	if err != nil {
		return core.Entry{}, err
	}
	e := c.NewEntry("grant.revoke.all", a.Organisation, a.ID)
	if err := c.CheckSuspension(a, e); err != nil {
		return e, err
	}
	if err := s.blockSignIn(tx, c, a, e); err != nil {
		return e, err
	}
	owned, err := bots.ListOwned(tx, a.ID)
	for _, id := range append(owned, a.ID) {
		if err == nil {
			err = s.sessions.RevokeIssued(tx, id)
		}
	}
	return e, err
}

// blockSignIn keeps an intruder from signing in again with the password or a factor of their own. It
// disables an account whose first factor it cannot void.
func (s *Service) blockSignIn(tx *store.Tx, c *core.Caller, a core.Account, e core.Entry) error {
	switch {
	case core.IsBot(a.ID), a.ID == c.Account.ID: // nobody might be left to give the caller a reset code
		return nil
	case !c.Roles().May(policy.Accounts) || c.CheckAuthority(a, e) != nil:
		// Removing the factors would open the account to a caller who knows its directory password.
		return s.users.Disable(tx, a, c.Actor())
	}
	if err := accounts.VoidPassword(tx, a.ID); err != nil {
		return err
	}
	if err := s.factors.RemoveFactors(tx, a.ID); err != nil {
		return err
	}
	if isExternal, err := accounts.HasExternalSignIn(tx, a); err != nil || !isExternal {
		return err
	}
	return s.users.Disable(tx, a, c.Actor())
}

func (s *Service) signOutDevice(tx *store.Tx, c *core.Caller, id string, e core.Entry) error {
	d, err := core.FindDevice(tx, id)
	if err != nil {
		return err
	}
	a, err := core.FindAccount(tx, d.Account)
	if err == nil && a.ID != c.Account.ID {
		err = c.CheckSuspension(a, e)
	}
	if err != nil {
		return err
	}
	return s.sessions.SignOut(tx, d)
}
