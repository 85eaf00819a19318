package factors

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var upsertFactorPolicy = core.Domain.Query(`INSERT INTO id_factor_policy (organisation, required) VALUES (?, ?) ON CONFLICT (organisation) DO UPDATE SET required = excluded.required`)

// Admin serves the second-factor policy, and the factors of other users.
type Admin struct {
	core     *core.Core
	sessions *devices.Sessions
	store    *Store
}

// NewAdmin returns an Admin.
func NewAdmin(core *core.Core, sessions *devices.Sessions, store *Store) *Admin {
	return &Admin{core: core, sessions: sessions, store: store}
}

type factorPolicyIn struct {
	httpapi.Precondition
	Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	Body         wire.SecondFactorPolicy
}

// Register adds the operations to the API.
func (f *Admin) Register(api huma.API) {
	huma.Register(api, route.Describe("get-second-factor-policy", http.MethodGet, "/v1/second-factor-policy", "Get the second-factor policy", route.Needs{Level: route.SignedInOrOperator}, 200, 404),
		func(ctx context.Context, in *route.OrganisationQuery) (*httpapi.Versioned[wire.SecondFactorPolicy], error) {
			return httpapi.AddVersion(core.Read(ctx, f.core, func(tx *store.Tx) (wire.SecondFactorPolicy, error) {
				organisation, err := core.CallerOf(ctx).ResolveOrganisation(tx, in.Organisation)
				if err != nil {
					return wire.SecondFactorPolicy{}, err
				}
				return core.ReadFactorPolicy(tx, organisation)
			}))
		})
	huma.Register(api, route.Describe("change-second-factor-policy", http.MethodPut, "/v1/second-factor-policy", "Set the second-factor policy", route.Needs{Level: route.SignedInOrOperator, Right: policy.Settings}, 200, 404, 409, 412),
		func(ctx context.Context, in *factorPolicyIn) (*route.Body[wire.SecondFactorPolicy], error) {
			return route.Respond(in.Body, f.core.ReportError(ctx, f.core.Update(ctx, func(tx *store.Tx) error { return f.setPolicy(tx, core.CallerOf(ctx), in) })))
		})
	huma.Register(api, route.Describe("list-user-factors", http.MethodGet, "/v1/users/{user}/factors", "List a user's second factors", route.Needs{Level: route.SignedInOrOperator, Right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *route.UserPath) (*route.Body[wire.Factors], error) {
			return route.Respond(core.Read(ctx, f.core, func(tx *store.Tx) (wire.Factors, error) {
				set, err := f.loadTarget(tx, core.CallerOf(ctx), in.User)
				if err != nil {
					return wire.Factors{}, err
				}
				return set.describe()
			}))
		})
	huma.Register(api, route.Describe("reset-user-factors", http.MethodDelete, "/v1/users/{user}/factors", "Remove a user's second factors and sign the user out", route.Needs{Level: route.SignedInOrOperator, Right: policy.Accounts}, 204, 404, 409),
		func(ctx context.Context, in *route.UserPath) (*route.Empty, error) {
			return nil, f.core.ReportError(ctx, f.core.Update(ctx, func(tx *store.Tx) error { return f.resetFactors(tx, core.CallerOf(ctx), in.User) }))
		})
}

func (f *Admin) setPolicy(tx *store.Tx, c *core.Caller, in *factorPolicyIn) error {
	if err := c.Reauthorize(tx, policy.Settings); err != nil {
		return err
	}
	organisation, err := c.ResolveOrganisation(tx, in.Organisation)
	if err != nil {
		return err
	}
	if err := httpapi.CheckRead(in.Precondition, func() (wire.SecondFactorPolicy, error) { return core.ReadFactorPolicy(tx, organisation) }); err != nil {
		return err
	}
	if _, err := tx.Exec(upsertFactorPolicy, organisation, in.Body.Required); err != nil {
		return err
	}
	e := c.NewEntry("factor.policy", organisation, "required: "+in.Body.Required)
	if !c.Operator {
		if err := core.EnforceFactorPolicy(tx, c.Account, c.Device, e); errors.As(err, new(*core.Refusal)) {
			return core.Refuse(e, core.CauseSingleFactor, problem.Coded(http.StatusConflict, wire.CodeEnrollFirst, "this policy would end your own session", "add a second factor to your account first"))
		} else if err != nil {
			return err
		}
	}
	return f.core.Record(tx, e)
}

func (f *Admin) loadTarget(tx *store.Tx, c *core.Caller, account string) (factorSet, error) {
	if _, err := c.FindAccount(tx, account); err != nil {
		return factorSet{}, err
	}
	if core.IsBot(account) {
		return factorSet{}, core.ErrBotCredentials()
	}
	return f.store.load(tx, account)
}

func (f *Admin) resetFactors(tx *store.Tx, c *core.Caller, account string) error {
	if err := c.Reauthorize(tx, policy.Accounts); err != nil {
		return err
	}
	set, err := f.loadTarget(tx, c, account)
	if err != nil {
		return err
	}
	e := c.NewEntry("factor.reset", set.account.Organisation, account)
	if err := c.CheckAuthority(set.account, e); err != nil {
		return err
	}
	if c.Account.ID == account { // would bypass reauthentication
		return core.Refuse(e, core.CauseRight+" reset own factors", problem.New(http.StatusConflict, "you cannot reset your own second factors", "change them on your account page"))
	}
	if err := f.RemoveFactors(tx, account); err != nil {
		return err
	}
	if err := devices.KeepConfirmers(tx, account, f.core.Now(), func() error { return f.sessions.SignOutAll(tx, account, "") }); err != nil {
		return err
	}
	return f.core.Record(tx, e)
}

// RemoveFactors removes the factors and recovery codes of an account. The caller signs its devices out.
func (f *Admin) RemoveFactors(tx *store.Tx, account string) error {
	set, err := f.store.load(tx, account)
	if err != nil {
		return err
	}
	if len(set.rows) > 0 {
		if err := provenance.RecordFactorReset(tx, account, f.core.Now()); err != nil {
			return err
		}
	}
	if err := set.clear(); err != nil {
		return err
	}
	return f.store.grace.restartPeriod(tx, account)
}
