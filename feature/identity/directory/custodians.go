package directory

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	// removedState marks the accounts that are read from id_removed_account.
	removedState = "removed"
	// selectRemoved yields core.AccountColumns. It omits an account that has been restored.
	selectRemoved = `SELECT r.id, r.organisation, r.email, coalesce(a.name, r.name), '', '` + removedState + `', 0, 0 FROM id_removed_account r
		LEFT JOIN id_account a ON a.id = r.id WHERE (a.id IS NULL OR a.email LIKE '%` + accounts.ReleasedMailSuffix + `')`
)

var (
	getRemoved       = core.Domain.Query(selectRemoved + ` AND r.id = ?`)
	searchCustodians = core.Domain.Query(`SELECT ` + core.AccountColumns + ` FROM (SELECT ` + core.AccountColumns + ` FROM id_account
		WHERE email NOT LIKE '%` + accounts.ReleasedMailSuffix + `' OR id NOT IN (SELECT id FROM id_removed_account) UNION ALL ` + selectRemoved + `) AS custodians
		WHERE organisation = ? AND ` + search.MatchAccount + ` ORDER BY email, state, id LIMIT ?`)
)

// findCustodian is core.FindAccount for compliance officers, who also see deleted accounts.
func findCustodian(tx *store.Tx, id string) (core.Account, error) {
	if a, err := core.QueryOne(tx, getRemoved, core.ScanAccount, id); !errors.Is(err, store.ErrNone) {
		return a, err
	}
	return core.FindAccount(tx, id)
}

type eraseNameIn struct {
	ID    string `path:"id" maxLength:"320" pattern:"^[a-z0-9_]{1,64}(@[a-z0-9.-]+)?$" doc:"With @DOMAIN for a guest."`
	Force bool   `query:"force" doc:"Do not check for a legal hold. Only on the operator socket."`
}

// findErasable returns a deleted account, or only the organization that keeps the name of a guest.
func (d *Service) findErasable(tx *store.Tx, c *core.Caller, id string) (core.Account, error) {
	a, err := core.QueryOne(tx, getRemoved, core.ScanAccount, id)
	if errors.Is(err, store.ErrNone) {
		a.Organisation = d.core.Name
		_, err = core.QueryOne(tx, getGuest, scanGuest, id)
	}
	if _, foreign := c.ResolveScope(a.Organisation); errors.Is(err, store.ErrNone) || foreign != nil {
		err = core.NotFound("deleted account")
	}
	return a, err
}

// checkErasure authorizes the caller first, so that others learn nothing of holds.
func (d *Service) checkErasure(ctx context.Context, c *core.Caller, in *eraseNameIn) error {
	err := d.core.View(ctx, func(tx *store.Tx) (err error) {
		if err = c.Reauthorize(tx, policy.Discovery); err == nil {
			_, err = d.findErasable(tx, c, in.ID)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case !in.Force:
		return holdChecker{d.core}.requireNoHold(ctx, in.ID)
	case !c.Operator:
		return problem.New(http.StatusForbidden, "force requires the operator socket", "")
	}
	return nil
}

func (d *Service) eraseName(ctx context.Context, c *core.Caller, in *eraseNameIn) error {
	if err := d.checkErasure(ctx, c, in); err != nil {
		return d.core.ReportError(ctx, err)
	}
	return d.core.UpdateAsCaller(ctx, c, policy.Discovery, func(tx *store.Tx) (core.Entry, error) {
		a, err := d.findErasable(tx, c, in.ID)
		if err == nil {
			err = accounts.EraseName(tx, in.ID)
		}
		if err == nil {
			err = eraseGuest(tx, in.ID)
		}
		return c.NewEntry("account.forget", a.Organisation, in.ID), err
	})
}

// registerCustodians serves the directory of compliance officers. It includes disabled and deleted
// accounts, because legal holds and eDiscovery often concern former employees.
func (d *Service) registerCustodians(api huma.API) {
	holdChecker{d.core}.register(api)
	officer := route.Needs{Level: route.SignedIn, Right: policy.Discovery}
	huma.Register(api, route.Describe("forget-custodian", http.MethodDelete, "/v1/custodians/{id}", "Erase the name and address of a deleted account or a guest (compliance officers)", route.Needs{Level: route.SignedInOrOperator}, 204, 403, 404, 409),
		func(ctx context.Context, in *eraseNameIn) (*route.Empty, error) {
			return nil, d.eraseName(ctx, core.CallerOf(ctx), in)
		})
	huma.Register(api, route.Describe("search-custodians", http.MethodGet, "/v1/custodians", "Find active, disabled and deleted accounts, and guests (compliance officers)", officer, 200, 400),
		func(ctx context.Context, in *struct {
			Search string `query:"search" maxLength:"254" doc:"Words of a name or email address, or parts of them."`
			Limit  int    `query:"limit" minimum:"1" maximum:"100" default:"20"`
		},
		) (*route.Body[wire.Directory], error) {
			if !input.IsStorable(in.Search) {
				return nil, problem.New(http.StatusBadRequest, "search must be UTF-8 text", "")
			}
			q, organisation := search.ParseQuery(in.Search), core.CallerOf(ctx).Account.Organisation
			found, err := d.read(ctx, func(tx *store.Tx) ([]core.Account, error) {
				return search.NewAccountSource(searchCustodians).ListBest(tx, q, in.Limit, organisation, q.Pattern, q.Pattern)
			})
			if err == nil && organisation == d.core.Name {
				found, err = d.addGuestMatches(ctx, found, in.Search, in.Limit)
			}
			return route.Respond(found, err)
		})
}
