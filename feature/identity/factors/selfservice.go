package factors

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	enrollmentFlow = "factor enrollment"
	// reauthenticationWindow is how long after a sign-in or a reauthentication a device may change
	// factors. It keeps someone at an unattended browser from adding their own.
	reauthenticationWindow = 10 * time.Minute
)

// SelfService lets the signed-in user manage second factors.
type SelfService struct {
	core      *core.Core
	flows     *flow.Store
	passwords *accounts.Passwords
	store     *Store
}

// NewSelfService returns a SelfService.
func NewSelfService(core *core.Core, flows *flow.Store, passwords *accounts.Passwords, store *Store) *SelfService {
	return &SelfService{core: core, flows: flows, passwords: passwords, store: store}
}

type factorIn struct {
	Factor string `path:"factor" pattern:"^[a-z0-9_]{1,64}$"`
}

// Register adds the operations to the API.
func (o *SelfService) Register(api huma.API) {
	secret := route.Needs{Level: route.SignedIn, Secret: true}
	huma.Register(api, route.Describe("my-factors", http.MethodGet, "/v1/me/factors", "List your second factors", route.Needs{Level: route.SignedIn}, 200),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.Factors], error) {
			return route.Respond(core.Read(ctx, o.core, func(tx *store.Tx) (wire.Factors, error) {
				set, err := o.store.load(tx, core.CallerOf(ctx).Account.ID)
				if err != nil {
					return wire.Factors{}, err
				}
				return set.describe()
			}))
		})
	huma.Register(api, route.Describe("reauthenticate", http.MethodPost, "/v1/me/reauthentication", "Confirm your password before changing second factors", secret, 204, 403),
		func(ctx context.Context, in *route.Body[wire.Reauthentication]) (*route.Empty, error) {
			return nil, o.reauthenticate(ctx, core.CallerOf(ctx), in.Body.Password)
		})
	huma.Register(api, route.Describe("begin-totp", http.MethodPost, "/v1/me/factors/totp", "Get a TOTP key to add", secret, 200, 403),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.TOTPEnrollment], error) {
			return route.Respond(changeOwnFactors(ctx, core.CallerOf(ctx), o, func(set factorSet, c *core.Caller) (out wire.TOTPEnrollment, err error) {
				en := enrollment{set, &factorState{}}
				if out, err = en.offerTOTP(); err == nil {
					out.Flow, err = o.beginFlow(en, c)
				}
				return out, err
			}))
		})
	huma.Register(api, route.Describe("begin-passkey", http.MethodPost, "/v1/me/factors/passkey", "Get the WebAuthn options to add a passkey", secret, 200, 400, 403, 409),
		func(ctx context.Context, in *route.Body[wire.PasskeyOrigin]) (*route.Body[wire.PasskeyOptions], error) {
			return route.Respond(changeOwnFactors(ctx, core.CallerOf(ctx), o, func(set factorSet, c *core.Caller) (out wire.PasskeyOptions, err error) {
				en := enrollment{set, &factorState{}}
				if out, err = en.offerPasskey(in.Body.Origin); err == nil {
					out.Flow, err = o.beginFlow(en, c)
				}
				return out, err
			}))
		})
	huma.Register(api, route.Describe("add-factor", http.MethodPost, "/v1/me/factors", "Add a second factor", secret, 201, 400, 403, 409, 410),
		func(ctx context.Context, in *route.Body[wire.FactorResponse]) (*route.Body[wire.RecoveryCodes], error) {
			return route.Respond(RunStep(ctx, o.core, func(tx *store.Tx) (wire.RecoveryCodes, error) { return o.add(tx, core.CallerOf(ctx), in.Body) }))
		})
	huma.Register(api, route.Describe("remove-factor", http.MethodDelete, "/v1/me/factors/{factor}", "Remove one of your second factors", route.Needs{Level: route.SignedIn}, 204, 403, 404, 409),
		func(ctx context.Context, in *factorIn) (*route.Empty, error) {
			return changeOwnFactors(ctx, core.CallerOf(ctx), o, func(set factorSet, c *core.Caller) (*route.Empty, error) { return nil, o.remove(set, c, in.Factor) })
		})
	huma.Register(api, route.Describe("replace-recovery-codes", http.MethodPost, "/v1/me/recovery-codes", "Replace your recovery codes", secret, 201, 403, 409),
		func(ctx context.Context, _ *route.Empty) (*route.Body[wire.RecoveryCodes], error) {
			return route.Respond(changeOwnFactors(ctx, core.CallerOf(ctx), o, o.replaceRecoveryCodes))
		})
}

// changeOwnFactors runs a change if the caller has authenticated recently.
func changeOwnFactors[T any](ctx context.Context, c *core.Caller, o *SelfService, change func(factorSet, *core.Caller) (T, error)) (T, error) {
	return RunStep(ctx, o.core, func(tx *store.Tx) (out T, err error) {
		if core.IsBot(c.Account.ID) {
			return out, core.ErrBotCredentials()
		}
		if err := c.Reauthorize(tx, policy.Nothing); err != nil {
			return out, err
		}
		proved, err := core.ReadAssurance(tx, c.Device)
		if err != nil {
			return out, err
		}
		if o.core.Now().Sub(store.Time(proved.Confirmed)) > reauthenticationWindow {
			return out, problem.Coded(http.StatusForbidden, wire.CodeReauthenticate, "changing second factors needs a recent sign-in", "confirm your password, or sign in again")
		}
		set, err := o.store.load(tx, c.Account.ID)
		if err != nil {
			return out, err
		}
		return change(set, c)
	})
}

func (o *SelfService) reauthenticate(ctx context.Context, c *core.Caller, password string) error {
	e := c.NewEntry("session.reauthenticate", c.Account.Organisation, c.Account.ID)
	if err := o.passwords.Confirm(ctx, c, password, e); err != nil {
		return err
	}
	_, err := core.Write(ctx, o.core, c, "", nil, func(tx *store.Tx) (route.Empty, core.Entry, error) {
		proved, err := core.ReadAssurance(tx, c.Device)
		if err == nil {
			proved.Confirmed = store.Micros(o.core.Now())
			err = devices.StoreAssurance(tx, c.Device.ID, proved)
		}
		return route.Empty{}, e, err
	})
	return err
}

// beginFlow replaces the device's unfinished enrollment.
func (o *SelfService) beginFlow(en enrollment, c *core.Caller) (string, error) {
	if err := flow.DeleteOfDevice(en.tx, enrollmentFlow, c.Account.ID, c.Device.Thumbprint); err != nil {
		return "", err
	}
	begun, err := o.flows.Begin(en.tx, flow.Flow{Kind: enrollmentFlow, Thumbprint: c.Device.Thumbprint, Organisation: c.Account.Organisation, Account: c.Account.ID}, en.state)
	return begun.ID, err
}

func (o *SelfService) add(tx *store.Tx, c *core.Caller, in wire.FactorResponse) (out wire.RecoveryCodes, err error) {
	if err := checkFactorResponse(in); err != nil {
		return out, err
	}
	if err := c.Reauthorize(tx, policy.Nothing); err != nil {
		return out, err
	}
	e, state := c.NewEntry("factor.add", c.Account.Organisation, ""), factorState{}
	begun, err := o.flows.Take(tx, enrollmentFlow, in.Flow, c.Device.Thumbprint, &state, &e)
	if err != nil {
		return out, err
	}
	if begun.Account != c.Account.ID { // one key can be signed in to several accounts
		return out, core.Refuse(e, flow.CauseOtherKey, flow.ErrExpired())
	}
	set, err := o.store.load(tx, c.Account.ID)
	if err != nil {
		return out, err
	}
	if state.Basis, err = provenance.ReadDevice(tx, c.Device); err != nil {
		return out, err
	}
	if out.RecoveryCodes, err = (enrollment{set, &state}).complete(in, e); err != nil {
		return out, err
	}
	proved, err := core.ReadAssurance(tx, c.Device)
	if err != nil {
		return out, err
	}
	proved.MultiFactor = true
	return out, devices.StoreAssurance(tx, c.Device.ID, proved)
}

func (o *SelfService) remove(set factorSet, c *core.Caller, factor string) error {
	e := c.NewEntry("factor.remove", c.Account.Organisation, factor)
	if deleted, err := set.tx.Exec(deleteFactor, factor, c.Account.ID); err != nil {
		return err
	} else if deleted == 0 {
		return core.NotFound("factor")
	}
	if len(set.rows) == 1 {
		if required, err := set.isRequired(); err != nil {
			return err
		} else if required {
			return core.Refuse(e, core.CauseSingleFactor, problem.Coded(http.StatusConflict, wire.CodeLastFactor, "the organisation requires a second factor, and this is your only one", "add another one first"))
		}
		if err := set.clear(); err != nil {
			return err
		}
	}
	return o.core.Record(set.tx, e)
}

func (o *SelfService) replaceRecoveryCodes(set factorSet, c *core.Caller) (out wire.RecoveryCodes, err error) {
	if len(set.rows) == 0 {
		return out, problem.New(http.StatusConflict, "the account has no second factor", "add one first")
	}
	if out.RecoveryCodes, err = set.replaceRecoveryCodes(); err != nil {
		return out, err
	}
	return out, o.core.Record(set.tx, c.NewEntry("factor.recovery.replace", c.Account.Organisation, c.Account.ID))
}
