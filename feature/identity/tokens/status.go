package tokens

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

type (
	statusPageIn struct {
		After int64  `query:"after" minimum:"0" doc:"The member last of the previous page."`
		Nonce string `query:"nonce" pattern:"^[A-Za-z0-9_-]{0,64}$" doc:"Repeated in the signed response."`
	}
	groupPageIn struct {
		Organization string `query:"organization" required:"true" pattern:"^[a-z0-9.-]{1,253}$"`
		Group        string `query:"group" required:"true" pattern:"^[a-z0-9_]{1,64}$"`
		Offset       int    `query:"offset" minimum:"0" doc:"Number of members to skip."`
		Known        string `query:"known" maxLength:"64" doc:"The members are omitted if the group has this digest."`
		Nonce        string `query:"nonce" pattern:"^[A-Za-z0-9_-]{0,64}$" doc:"Repeated in the signed response."`
	}
	statusLookupIn struct {
		IDs    string `query:"ids" required:"true" maxLength:"2048" doc:"Up to 25 account IDs, separated by commas."`
		Groups bool   `query:"groups" doc:"Adds the groups of each account, if the caller is the appliance."`
		Nonce  string `query:"nonce" pattern:"^[A-Za-z0-9_-]{0,64}$" doc:"Repeated in the signed response."`
	}
)

func (s *Feed) registerStatus(api huma.API) {
	s.registerAddress(api)
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("look-up-group", http.MethodGet, issuer.GroupMembersPath, "Get a signed page of the members of a group", route.Needs{}, 200)),
		func(ctx context.Context, in *groupPageIn) (*route.Text, error) {
			return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) { return s.signGroupPage(tx, in) }))
		})
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("list-status", http.MethodGet, issuer.StatusPath, "Get a signed page of the status list of accounts and devices", route.Needs{}, 200)),
		func(ctx context.Context, in *statusPageIn) (*route.Text, error) {
			return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) { return s.signStatusPage(core.CallerOf(ctx), tx, in) }))
		})
	huma.Register(api, httpapi.DeclareMediaType("text/plain", route.Describe("look-up-status", http.MethodGet, issuer.LookupPath, "Get the signed status of accounts", route.Needs{}, 200, 400)),
		func(ctx context.Context, in *statusLookupIn) (*route.Text, error) {
			return route.RespondText(core.Read(ctx, s.core, func(tx *store.Tx) (string, error) { return s.signLookup(core.CallerOf(ctx), tx, in) }))
		})
}

func (s *Feed) signStatusPage(c *core.Caller, tx *store.Tx, in *statusPageIn) (string, error) {
	keys, err := s.keys.Load(tx)
	if err != nil {
		return "", err
	}
	page, err := status.ReadPage(tx, in.After)
	if err != nil {
		return "", err
	}
	page.Nonce = in.Nonce
	redactRoles(c, page.Accounts)
	return page.Sign(keys.Signer)
}

func (s *Feed) signLookup(c *core.Caller, tx *store.Tx, in *statusLookupIn) (string, error) {
	ids := strings.Split(in.IDs, ",")
	if len(ids) > issuer.MaxLookupIDs || slices.ContainsFunc(ids, func(id string) bool { return !issuer.IsAccountID(id) }) {
		return "", core.BadRequest(fmt.Errorf("ids: expected up to %d account IDs, separated by commas", issuer.MaxLookupIDs))
	}
	keys, err := s.keys.Load(tx)
	if err != nil {
		return "", err
	}
	out := issuer.Lookup{Nonce: in.Nonce, Accounts: make([]issuer.AccountStatus, len(ids))}
	for i, id := range ids {
		if out.Accounts[i], err = status.LookUp(tx, id); err != nil {
			return "", err
		}
		if in.Groups && c.Transport.Appliance && out.Accounts[i].IsActive() {
			claim, err := groups.ReadClaim(tx, id)
			if err != nil {
				return "", err
			}
			out.Accounts[i].Groups = &claim
		}
	}
	redactRoles(c, out.Accounts)
	return out.Sign(keys.Signer)
}

func (s *Feed) signGroupPage(tx *store.Tx, in *groupPageIn) (string, error) {
	keys, err := s.keys.Load(tx)
	if err != nil {
		return "", err
	}
	page, err := status.ReadGroupPage(tx, in.Organization, in.Group, in.Offset)
	if err != nil {
		return "", err
	}
	if page.Nonce = in.Nonce; page.Digest == in.Known {
		page.Active, page.Inactive = nil, nil
	}
	return page.Sign(keys.Signer)
}
