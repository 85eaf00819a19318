package identity

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

const (
	enrollmentFlow = "factor enrollment"
	// reauthenticationWindow is how long after a sign-in or a reauthentication a device may change
	// factors. It keeps someone at an unattended browser from adding their own.
	reauthenticationWindow = 10 * time.Minute
)

var deleteEnrollmentFlows = Domain.Query(`DELETE FROM id_flow WHERE account = ? AND kind = '` + enrollmentFlow + `' AND thumbprint = ?`)

// ownFactors lets the signed-in user manage second factors.
type ownFactors struct{ service *Service }

type factorIn struct {
	Factor string `path:"factor" pattern:"^[a-z0-9_]{1,64}$"`
}

func (o ownFactors) register(api huma.API) {
	s, secret := o.service, needs{level: signedIn, secret: true}
	huma.Register(api, operation("my-factors", http.MethodGet, "/v1/me/factors", "List your second factors", needs{level: signedIn}, 200),
		func(ctx context.Context, _ *nothing) (*body[wire.Factors], error) {
			return give(readObject(ctx, s, func(tx *store.Tx) (wire.Factors, error) {
				set, err := loadFactors(tx, s, who(ctx).account.id)
				if err != nil {
					return wire.Factors{}, err
				}
				return set.describe()
			}))
		})
	huma.Register(api, operation("reauthenticate", http.MethodPost, "/v1/me/reauthentication", "Confirm your password before changing second factors", secret, 204, 403),
		func(ctx context.Context, in *body[wire.Reauthentication]) (*nothing, error) {
			return nil, o.reauthenticate(ctx, in.Body.Password)
		})
	huma.Register(api, operation("begin-totp", http.MethodPost, "/v1/me/factors/totp", "Get a TOTP key to add", secret, 200, 403),
		func(ctx context.Context, _ *nothing) (*body[wire.TOTPEnrollment], error) {
			return give(changeOwnFactors(ctx, s, func(set factorSet, c *caller) (out wire.TOTPEnrollment, err error) {
				en := enrollment{set, &factorState{}}
				if out, err = en.offerTOTP(); err == nil {
					out.Flow, err = o.beginFlow(en, c)
				}
				return out, err
			}))
		})
	huma.Register(api, operation("begin-passkey", http.MethodPost, "/v1/me/factors/passkey", "Get the WebAuthn options to add a passkey", secret, 200, 400, 403, 409),
		func(ctx context.Context, in *body[wire.PasskeyOrigin]) (*body[wire.PasskeyOptions], error) {
			return give(changeOwnFactors(ctx, s, func(set factorSet, c *caller) (out wire.PasskeyOptions, err error) {
				en := enrollment{set, &factorState{}}
				if out, err = en.offerPasskey(in.Body.Origin); err == nil {
					out.Flow, err = o.beginFlow(en, c)
				}
				return out, err
			}))
		})
	huma.Register(api, operation("add-factor", http.MethodPost, "/v1/me/factors", "Add a second factor", secret, 201, 400, 403, 409, 410),
		func(ctx context.Context, in *body[wire.FactorResponse]) (*body[wire.RecoveryCodes], error) {
			return give(runFactorStep(ctx, s, func(tx *store.Tx) (wire.RecoveryCodes, error) { return o.add(tx, who(ctx), in.Body) }))
		})
	huma.Register(api, operation("remove-factor", http.MethodDelete, "/v1/me/factors/{factor}", "Remove one of your second factors", needs{level: signedIn}, 204, 403, 404, 409),
		func(ctx context.Context, in *factorIn) (*nothing, error) {
			return changeOwnFactors(ctx, s, func(set factorSet, c *caller) (*nothing, error) { return nil, o.remove(set, c, in.Factor) })
		})
	huma.Register(api, operation("replace-recovery-codes", http.MethodPost, "/v1/me/recovery-codes", "Replace your recovery codes", secret, 201, 403, 409),
		func(ctx context.Context, _ *nothing) (*body[wire.RecoveryCodes], error) {
			return give(changeOwnFactors(ctx, s, o.replaceRecoveryCodes))
		})
}

// changeOwnFactors runs a change if the caller has authenticated recently.
func changeOwnFactors[T any](ctx context.Context, s *Service, change func(factorSet, *caller) (T, error)) (T, error) {
	c := who(ctx)
	return runFactorStep(ctx, s, func(tx *store.Tx) (out T, err error) {
		if isBot(c.account.id) {
			return out, errBotCredentials()
		}
		if err := s.still(tx, c, policy.Nothing); err != nil {
			return out, err
		}
		proved, err := readAssurance(tx, c.device)
		if err != nil {
			return out, err
		}
		if s.cfg.Now().Sub(store.Time(proved.confirmed)) > reauthenticationWindow {
			return out, problem.Coded(http.StatusForbidden, wire.CodeReauthenticate, "changing second factors needs a recent sign-in", "confirm your password, or sign in again")
		}
		set, err := loadFactors(tx, s, c.account.id)
		if err != nil {
			return out, err
		}
		return change(set, c)
	})
}

func (o ownFactors) reauthenticate(ctx context.Context, password string) error {
	s, c := o.service, who(ctx)
	e := c.entry("session.reauthenticate", c.account.organisation, c.account.id)
	if err := confirmPassword(ctx, s, c, password, e); err != nil {
		return err
	}
	_, err := writeObject(ctx, s, "", nil, func(tx *store.Tx, c *caller) (nothing, entry, error) {
		proved, err := readAssurance(tx, c.device)
		if err == nil {
			proved.confirmed = store.Micros(s.cfg.Now())
			err = proved.write(tx, c.device.id)
		}
		return nothing{}, e, err
	})
	return err
}

// beginFlow replaces the device's unfinished enrollment.
func (o ownFactors) beginFlow(en enrollment, c *caller) (string, error) {
	if _, err := en.tx.Exec(deleteEnrollmentFlows, c.account.id, c.device.proof); err != nil {
		return "", err
	}
	begun, err := signInFlows(o).begin(en.tx, flow{kind: enrollmentFlow, thumbprint: c.device.proof, organisation: c.account.organisation, account: c.account.id}, en.state)
	return begun.id, err
}

func (o ownFactors) add(tx *store.Tx, c *caller, in wire.FactorResponse) (out wire.RecoveryCodes, err error) {
	if err := checkFactorResponse(in); err != nil {
		return out, err
	}
	if err := o.service.still(tx, c, policy.Nothing); err != nil {
		return out, err
	}
	e, state := c.entry("factor.add", c.account.organisation, ""), factorState{}
	begun, err := signInFlows(o).take(tx, enrollmentFlow, in.Flow, c.device.proof, &state, &e)
	if err != nil {
		return out, err
	}
	if begun.account != c.account.id { // one key can be signed in to several accounts
		return out, refuse(e, causeFlowKey, errFlowExpired())
	}
	set, err := loadFactors(tx, o.service, c.account.id)
	if err != nil {
		return out, err
	}
	if out.RecoveryCodes, err = (enrollment{set, &state}).complete(in, e); err != nil {
		return out, err
	}
	proved, err := readAssurance(tx, c.device)
	if err != nil {
		return out, err
	}
	proved.multiFactor = true
	return out, proved.write(tx, c.device.id)
}

func (o ownFactors) remove(set factorSet, c *caller, factor string) error {
	e := c.entry("factor.remove", c.account.organisation, factor)
	if deleted, err := set.tx.Exec(deleteFactor, factor, c.account.id); err != nil {
		return err
	} else if deleted == 0 {
		return notThere("factor")
	}
	if len(set.rows) == 1 {
		if required, err := isFactorRequired(set.tx, set.account); err != nil {
			return err
		} else if required {
			return refuse(e, causeSingleFactor, problem.Coded(http.StatusConflict, wire.CodeLastFactor, "the organisation requires a second factor, and this is your only one", "add another one first"))
		}
		if err := set.clear(); err != nil {
			return err
		}
	}
	return o.service.record(set.tx, e)
}

func (o ownFactors) replaceRecoveryCodes(set factorSet, c *caller) (out wire.RecoveryCodes, err error) {
	if len(set.rows) == 0 {
		return out, problem.New(http.StatusConflict, "the account has no second factor", "add one first")
	}
	if out.RecoveryCodes, err = set.replaceRecoveryCodes(); err != nil {
		return out, err
	}
	return out, o.service.record(set.tx, c.entry("factor.recovery.replace", c.account.organisation, c.account.id))
}
