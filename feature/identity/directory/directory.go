// Package directory serves searches for people: in the organisation, at federated installations,
// and for compliance officers.
package directory

import (
	"context"
	"errors"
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

// It reads few columns, because one letter matches most accounts.
var searchDirectory = search.Source[core.Account]{
	SQL: core.Domain.Query(`SELECT id, name, email FROM id_account WHERE organisation = ? AND state = 'active' AND ` + search.MatchAccount + ` ORDER BY email LIMIT ?`),
	Scan: func(row store.Row) (a core.Account, err error) {
		err = row.Scan(&a.ID, &a.Name, &a.Email)
		return a, err
	},
	Describe: func(a core.Account) (string, string) { return a.Name, a.Email },
}

var findByAddress = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM id_account WHERE organisation = ? AND state = 'active' AND email = ?`)

var hasNamesake = core.Domain.Query(`SELECT EXISTS (SELECT 1 FROM id_account WHERE lower(name) = lower(?) AND organisation = ? AND id <> ?)`)

// Service lets the members of an organisation find each other, and the accounts of peers.
type Service struct {
	core  *core.Core
	peers Peers
}

// New returns a Service. peers is nil without federation.
func New(core *core.Core, peers Peers) *Service {
	return &Service{core: core, peers: peers}
}

type directorySearch struct {
	Search string `query:"search" maxLength:"254" doc:"Words of a name or email address, or parts of them. The address of an account finds only that account. With open sign-up, and for an account of a federated installation, a whole address."`
	Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"20"`
	Offset int    `query:"offset" minimum:"0" maximum:"1000000" doc:"The number of matches to skip. The best come first: an exact name, whole words, and their beginnings."`
}

// Register adds the operations to the API.
func (d *Service) Register(api huma.API) {
	member := route.Needs{Level: route.SignedIn}
	d.registerPeerQuery(api)
	d.registerCustodians(api)
	d.registerDeleted(api)
	d.registerHeldGuests(api)

	huma.Register(api, route.Describe("search-directory", http.MethodGet, "/v1/directory", "Find active accounts of your organisation", member, 200),
		func(ctx context.Context, in *directorySearch) (*route.Body[wire.Directory], error) {
			return route.Respond(d.searchEverywhere(ctx, core.CallerOf(ctx).Account.Organisation, in.Search, in.Limit, in.Offset))
		})
	huma.Register(api, route.Describe("look-up-directory", http.MethodPost, "/v1/directory/lookup", "Get the names of accounts of your organisation", member, 200),
		func(ctx context.Context, in *route.Body[wire.DirectoryLookup]) (*route.Body[wire.Directory], error) {
			c := core.CallerOf(ctx)
			return route.Respond(d.lookUpEverywhere(ctx, c, c.Account.Organisation, in.Body.IDs))
		})
}

func (d *Service) search(ctx context.Context, organisation, text string, limit, offset int) (wire.Directory, error) {
	if !input.IsStorable(text) {
		return wire.Directory{}, problem.New(http.StatusBadRequest, "search must be UTF-8 text", "")
	}
	return d.read(ctx, func(tx *store.Tx) ([]core.Account, error) {
		o, err := core.FindOrganisation(tx, organisation)
		if err != nil {
			return nil, err
		}
		rules, err := core.ParsePolicy(o.Policy)
		if err != nil {
			return nil, err
		}
		found, err := findAccounts(tx, organisation, rules, search.ParseQuery(text), offset+limit)
		return found[min(offset, len(found)):], err
	})
}

// findAccounts answers the address of an account from the index, because clients resolve each address
// in a list of members with a search.
func findAccounts(tx *store.Tx, organisation string, rules policy.Policy, q search.Query, limit int) ([]core.Account, error) {
	found, err := store.All(tx, findByAddress, []any{organisation, q.Address()}, core.ScanAccount)
	// With open sign-up, anyone can become a member, so members cannot list each other.
	if err != nil || len(found) > 0 || rules.SignUp == policy.Open {
		return found, err
	}
	return searchDirectory.ListBest(tx, q, limit, organisation, q.Pattern, q.Pattern)
}

// isOfficer reports whether the caller is a compliance officer in person.
func isOfficer(c *core.Caller) bool {
	return c.Roles().May(policy.Discovery) && !c.Device.IsIntegration()
}

// lookUp includes disabled accounts, whose messages still need a name.
func (d *Service) lookUp(ctx context.Context, c *core.Caller, organisation string, ids []string) (wire.Directory, error) {
	find := core.FindAccount
	if isOfficer(c) {
		find = findCustodian
	}
	return d.read(ctx, func(tx *store.Tx) (found []core.Account, err error) {
		for _, id := range ids {
			if !input.IsStorable(id) {
				continue
			}
			switch a, err := find(tx, id); {
			case errors.Is(err, store.ErrNone):
			case err != nil:
				return nil, err
			case a.Organisation == organisation:
				found = append(found, a)
			}
		}
		return found, nil
	})
}

func (d *Service) read(ctx context.Context, query func(*store.Tx) ([]core.Account, error)) (wire.Directory, error) {
	var out wire.Directory
	err := d.core.View(ctx, func(tx *store.Tx) error {
		accounts, err := query(tx)
		out.Entries = make([]wire.DirectoryEntry, len(accounts))
		for i, a := range accounts {
			out.Entries[i] = wire.DirectoryEntry{ID: a.ID, Name: a.Name, Email: a.Email, Bot: core.IsBot(a.ID), Removed: a.State == removedState}
			if err == nil && a.State != removedState { // a successor may have its address too
				err = tx.One(hasNamesake, []any{a.Name, a.Organisation, a.ID}, &out.Entries[i].SharedName)
			}
		}
		return err
	})
	return out, d.core.ReportError(ctx, err)
}
