package grants

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/bots"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	selectIntegrations = `SELECT i.id, i.name, i.owner, coalesce(o.email, ''), i.allowed, i.created, i.organisation,
		(SELECT count(DISTINCT p.account) FROM id_approval p WHERE p.integration = i.id),
		EXISTS (SELECT 1 FROM id_oauth_client c WHERE c.integration = i.id) FROM id_integration i LEFT JOIN id_account o ON o.id = i.owner WHERE `
	selectApprovals = `SELECT p.id, p.integration, i.name, p.account, a.email, p.created, p.thumbprint, i.allowed, p.grant_type, p.scope, p.expires
		FROM id_approval p JOIN id_integration i ON i.id = p.integration JOIN id_account a ON a.id = p.account WHERE `
)

var (
	getIntegration    = core.Domain.Query(selectIntegrations + `i.id = ?`)
	listIntegrations  = core.Domain.Query(selectIntegrations + `i.organisation = ? AND i.id > ? ORDER BY i.id LIMIT ?`)
	countIntegrations = core.Domain.Query(`SELECT count(*) FROM id_integration WHERE organisation = ? AND owner = ?`)
	addIntegration    = core.Domain.Query(`INSERT INTO id_integration (id, organisation, name, owner, allowed, created) VALUES (?, ?, ?, ?, ?, ?)`)
	allowIntegration  = core.Domain.Query(`UPDATE id_integration SET allowed = ? WHERE id = ?`)
	dropIntegration   = core.Domain.Query(`DELETE FROM id_integration WHERE id = ?`)

	getApproval              = core.Domain.Query(selectApprovals + `p.id = ?`)
	findApproval             = core.Domain.Query(selectApprovals + `p.account = ? AND p.thumbprint = ?`)
	listApprovals            = core.Domain.Query(selectApprovals + `p.account = ? ORDER BY p.id`)
	listIntegrationApprovals = core.Domain.Query(selectApprovals + `p.integration = ? AND p.id > ? ORDER BY p.id LIMIT ?`)
	addApproval              = core.Domain.Query(`INSERT INTO id_approval (id, integration, account, thumbprint, created) VALUES (?, ?, ?, ?, ?)`)
	dropApproval             = core.Domain.Query(`DELETE FROM id_approval WHERE account = ? AND thumbprint = ?`)
	dropApprovals            = core.Domain.Query(`DELETE FROM id_approval WHERE account = ?`)

	listIntegrationDevices = core.Domain.Query(`SELECT ` + core.DeviceColumns + ` FROM id_device WHERE closed = 0
		AND (account, proof) IN (SELECT account, thumbprint FROM id_approval WHERE integration = ?)`)
)

// integrations manages the programs that act for users, and the users' approvals.
type integrations struct {
	core     *core.Core
	sessions *devices.Sessions
}

type integrationRow struct {
	wire.Integration
	organisation string
}

type approvalRow struct {
	wire.Approval
	thumbprint string
	allowed    bool   // its integration
	grantType  string // of an OAuth grant
}

type approvalPage struct {
	ID    string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
	After string `query:"after" pattern:"^[a-z0-9_]{0,64}$" doc:"Last ID on the previous page."`
	Limit int    `query:"limit" minimum:"1" maximum:"100" default:"100"`
}

type revocationIn struct {
	ID  string `path:"id" pattern:"^[a-z0-9_]{1,64}$"`
	All bool   `query:"all" doc:"Also revoke the account's other approvals of the same integration or OAuth client."`
}

func scanIntegration(row store.Row) (i integrationRow, err error) {
	var created int64
	err = row.Scan(&i.ID, &i.Name, &i.Owner, &i.OwnerEmail, &i.Allowed, &created, &i.organisation, &i.Users, &i.OAuth)
	i.Created = store.Time(created)
	return i, err
}

func scanApproval(row store.Row) (a approvalRow, err error) {
	var created, expires int64
	err = row.Scan(&a.ID, &a.Integration, &a.Name, &a.User, &a.Email, &created, &a.thumbprint, &a.allowed, &a.grantType, &a.Scope, &expires)
	if a.Created = store.Time(created); expires != 0 {
		a.Expires = store.Time(expires)
	}
	return a, err
}

func readApprovals(tx *store.Tx, query store.Query, args ...any) (wire.Approvals, error) {
	found, err := store.All(tx, query, args, scanApproval)
	out := wire.Approvals{Approvals: make([]wire.Approval, len(found))}
	for i, a := range found {
		out.Approvals[i] = a.Approval
	}
	return out, err
}

func (g *integrations) register(api huma.API) {
	member, user := route.Needs{Level: route.SignedInOrOperator}, route.Needs{Level: route.SignedIn}
	huma.Register(api, route.Describe("list-integrations", http.MethodGet, "/v1/integrations", "List the integrations of your organisation", member, 200, 404),
		func(ctx context.Context, in *route.IDPage) (*route.Body[wire.Integrations], error) {
			return route.Respond(g.list(ctx, core.CallerOf(ctx), in))
		})
	huma.Register(api, route.Describe("create-integration", http.MethodPost, "/v1/integrations", "Register an integration", user, 201, 400, 403, 409),
		func(ctx context.Context, in *route.Creation[wire.NewIntegration]) (*route.Body[wire.Integration], error) {
			return route.Respond(g.create(ctx, core.CallerOf(ctx), in.Body, in.Key))
		})
	huma.Register(api, route.Describe("change-integration", http.MethodPut, "/v1/integrations/{id}", "Allow or deny an integration", route.Needs{Level: route.SignedInOrOperator, Right: policy.ShutOut}, 200, 404),
		func(ctx context.Context, in *route.IDPathWith[wire.IntegrationChange]) (*route.Body[wire.Integration], error) {
			return route.Respond(g.setAllowed(ctx, core.CallerOf(ctx), in.ID, in.Body.Allowed))
		})
	huma.Register(api, route.Describe("delete-integration", http.MethodDelete, "/v1/integrations/{id}", "Delete an integration and its approvals", member, 204, 403, 404),
		func(ctx context.Context, in *route.IDPath) (*route.Empty, error) {
			return nil, g.delete(ctx, core.CallerOf(ctx), in.ID)
		})
	huma.Register(api, route.Describe("list-integration-approvals", http.MethodGet, "/v1/integrations/{id}/approvals", "List the users of an integration", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *approvalPage) (*route.Body[wire.Approvals], error) {
			return route.Respond(core.Read(ctx, g.core, func(tx *store.Tx) (wire.Approvals, error) {
				if _, err := findIntegration(tx, core.CallerOf(ctx), in.ID); err != nil {
					return wire.Approvals{}, err
				}
				return readApprovals(tx, listIntegrationApprovals, in.ID, in.After, in.Limit)
			}))
		})
	huma.Register(api, route.Describe("list-approvals", http.MethodGet, "/v1/approvals", "List your approvals", user, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Approvals], error) {
			return route.Respond(core.Read(ctx, g.core, func(tx *store.Tx) (wire.Approvals, error) {
				return readApprovals(tx, listApprovals, core.CallerOf(ctx).Account.ID)
			}))
		})
	huma.Register(api, route.Describe("create-approval", http.MethodPost, "/v1/approvals", "Let an integration act for you", user, 201, 403, 404, 409),
		func(ctx context.Context, in *route.Creation[wire.NewApproval]) (*route.Body[wire.Approval], error) {
			return route.Respond(g.approve(ctx, core.CallerOf(ctx), in.Body, in.Key))
		})
	huma.Register(api, route.Describe("delete-approval", http.MethodDelete, "/v1/approvals/{id}", "Revoke an approval", member, 204, 404),
		func(ctx context.Context, in *revocationIn) (*route.Empty, error) {
			return nil, g.revoke(ctx, core.CallerOf(ctx), in.ID, in.All)
		})
}

// findIntegration returns an integration of an organisation that the caller may see.
func findIntegration(tx *store.Tx, c *core.Caller, integration string) (integrationRow, error) {
	i, err := core.QueryOne(tx, getIntegration, scanIntegration, integration)
	if _, foreign := c.ResolveScope(i.organisation); errors.Is(err, store.ErrNone) || foreign != nil {
		err = core.NotFound("integration")
	}
	return i, err
}

func (g *integrations) list(ctx context.Context, c *core.Caller, in *route.IDPage) (wire.Integrations, error) {
	return core.Read(ctx, g.core, func(tx *store.Tx) (out wire.Integrations, err error) {
		organisation, err := c.ResolveOrganisation(tx, in.Organisation)
		if err != nil {
			return out, err
		}
		found, err := store.All(tx, listIntegrations, []any{organisation, in.After, in.Limit}, scanIntegration)
		out.Integrations = make([]wire.Integration, len(found))
		for i, row := range found {
			out.Integrations[i] = row.Integration
		}
		return out, err
	})
}

func (g *integrations) create(ctx context.Context, c *core.Caller, in wire.NewIntegration, key string) (wire.Integration, error) {
	name, err := input.ParseName(in.Name)
	if err != nil {
		return wire.Integration{}, core.BadRequest(fmt.Errorf("name: %w", err))
	}
	return core.Write(ctx, g.core, c, key, in, func(tx *store.Tx) (out wire.Integration, e core.Entry, err error) {
		owner, owned := c.Account, 0
		if err := switches.Require(tx, owner, featureswitch.Bots, c.NewEntry("integration.create", owner.Organisation, name)); err != nil {
			return out, e, err
		}
		switch err := tx.One(countIntegrations, []any{owner.Organisation, owner.ID}, &owned); {
		case err != nil:
			return out, e, err
		case core.IsBot(owner.ID):
			return out, e, problem.New(http.StatusForbidden, "a bot cannot register an integration", "")
		case owned >= bots.MaxOwned:
			return out, e, bots.ErrTooMany("integrations")
		}
		rules, err := bots.ReadPolicy(tx, owner.Organisation)
		if err != nil {
			return out, e, err
		}
		now := store.Micros(g.core.Now())
		out = wire.Integration{ID: id.New("i_"), Name: name, Owner: owner.ID, OwnerEmail: owner.Email, Allowed: rules.AllowNew, Created: store.Time(now)}
		_, err = tx.Exec(addIntegration, out.ID, owner.Organisation, name, owner.ID, out.Allowed, now)
		return out, c.NewEntry("integration.create", owner.Organisation, out.ID), err
	})
}

func (g *integrations) closeDevices(tx *store.Tx, integration string) error {
	devices, err := store.All(tx, listIntegrationDevices, []any{integration}, core.ScanDevice)
	for _, d := range devices {
		if err == nil {
			err = g.sessions.SignOut(tx, d)
		}
	}
	return err
}

func (g *integrations) setAllowed(ctx context.Context, c *core.Caller, integration string, allowed bool) (wire.Integration, error) {
	return core.Write(ctx, g.core, c, "", nil, func(tx *store.Tx) (wire.Integration, core.Entry, error) {
		i, err := findIntegration(tx, c, integration)
		if err == nil {
			_, err = tx.Exec(allowIntegration, allowed, i.ID)
		}
		if i.Allowed = allowed; err == nil && !allowed {
			err = g.closeDevices(tx, i.ID)
		}
		return i.Integration, c.NewEntry("integration."+bots.ToVerb(allowed), i.organisation, i.ID), err
	})
}

func (g *integrations) delete(ctx context.Context, c *core.Caller, integration string) error {
	_, err := core.Write(ctx, g.core, c, "", nil, func(tx *store.Tx) (route.Empty, core.Entry, error) {
		i, err := findIntegration(tx, c, integration)
		e := c.NewEntry("integration.delete", i.organisation, i.ID)
		if err == nil && i.Owner != c.Account.ID {
			err = c.RequireRight(policy.Accounts, e)
		}
		if err == nil {
			err = g.closeDevices(tx, i.ID)
		}
		if err == nil {
			_, err = tx.Exec(dropIntegration, i.ID)
		}
		return route.Empty{}, e, err
	})
	return err
}

func (g *integrations) approve(ctx context.Context, c *core.Caller, in wire.NewApproval, key string) (wire.Approval, error) {
	return core.Write(ctx, g.core, c, key, in, func(tx *store.Tx) (out wire.Approval, e core.Entry, err error) {
		i, err := findIntegration(tx, c, in.Integration)
		if err != nil {
			return out, e, err
		}
		e = c.NewEntry("approval.create", c.Account.Organisation, i.ID)
		if err := switches.Require(tx, c.Account, featureswitch.Bots, e); err != nil {
			return out, e, err
		}
		if err := c.RequireUnrestricted(tx, e); err != nil {
			return out, e, err
		}
		existing, err := store.All(tx, listApprovals, []any{c.Account.ID}, scanApproval)
		var used bool
		if err == nil {
			used, err = devices.IsKnownKey(tx, c.Account.ID, in.Thumbprint)
		}
		for _, a := range existing {
			if a.thumbprint == in.Thumbprint {
				used = true
			}
		}
		switch {
		case err != nil:
			return out, e, err
		case !i.Allowed || i.organisation != c.Account.Organisation:
			return out, e, core.Refuse(e, causeDenied, problem.New(http.StatusForbidden, "your organisation does not allow this integration", "ask an administrator"))
		case i.OAuth: // this approval would have no scopes
			return out, e, problem.New(http.StatusConflict, "an OAuth client is approved on the consent page", "")
		case len(existing) >= bots.MaxOwned:
			return out, e, bots.ErrTooMany("approvals")
		case used:
			return out, e, problem.New(http.StatusConflict, "each approval needs a key of its own", "")
		}
		now := store.Micros(g.core.Now())
		out = wire.Approval{ID: id.New("a_"), Integration: i.ID, Name: i.Name, User: c.Account.ID, Email: c.Account.Email, Created: store.Time(now)}
		basis, err := provenance.ReadDevice(tx, c.Device)
		if err == nil {
			_, err = tx.Exec(addApproval, out.ID, i.ID, out.User, in.Thumbprint, now)
		}
		if err == nil {
			err = provenance.RecordApproval(tx, out.User, in.Thumbprint, basis)
		}
		return out, e, err
	})
}

// revoke is for the account that has approved, and for administrators.
func (g *integrations) revoke(ctx context.Context, c *core.Caller, approval string, all bool) error {
	_, err := core.Write(ctx, g.core, c, "", nil, func(tx *store.Tx) (_ route.Empty, e core.Entry, err error) {
		a, err := core.QueryOne(tx, getApproval, scanApproval, approval)
		if errors.Is(err, store.ErrNone) || err == nil && a.User != c.Account.ID && !c.Roles().May(policy.ShutOut) {
			err = core.NotFound("approval")
		}
		if err != nil {
			return route.Empty{}, e, err
		}
		i, err := findIntegration(tx, c, a.Integration)
		revoked := []approvalRow{a}
		if err == nil && all {
			revoked, err = store.All(tx, listApprovals, []any{a.User}, scanApproval)
		}
		for _, other := range revoked {
			if err == nil && other.Integration == a.Integration {
				err = RevokeApproval(tx, g.sessions, other.ID)
			}
		}
		return route.Empty{}, c.NewEntry("approval.delete", i.organisation, i.ID+": "+a.User), err
	})
	return err
}

// RevokeApproval deletes an approval or OAuth grant, and signs out its device.
func RevokeApproval(tx *store.Tx, sessions *devices.Sessions, approval string) error {
	a, err := core.QueryOne(tx, getApproval, scanApproval, approval)
	if err == nil {
		err = sessions.SignOutKey(tx, a.User, a.thumbprint)
	}
	if err == nil {
		_, err = tx.Exec(dropApproval, a.User, a.thumbprint)
	}
	return err
}
