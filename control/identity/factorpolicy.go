package identity

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

const causeSingleFactor Cause = "second factor is required"

var (
	selectFactorPolicy = Domain.Query(`SELECT required FROM id_factor_policy WHERE organisation = ?`)
	upsertFactorPolicy = Domain.Query(`INSERT INTO id_factor_policy (organisation, required) VALUES (?, ?) ON CONFLICT (organisation) DO UPDATE SET required = excluded.required`)

	selectAssurance = Domain.Query(`SELECT multi_factor, confirmed FROM id_device_assurance WHERE device = ?`)
	upsertAssurance = Domain.Query(`INSERT INTO id_device_assurance (device, multi_factor, confirmed) VALUES (?, ?, ?)
		ON CONFLICT (device) DO UPDATE SET multi_factor = excluded.multi_factor, confirmed = excluded.confirmed`)
	clearMultiFactor = Domain.Query(`UPDATE id_device_assurance SET multi_factor = FALSE WHERE device IN (SELECT id FROM id_device WHERE account = ?)`)
)

// assurance is what the user of a device has proved.
type assurance struct {
	multiFactor bool
	confirmed   int64 // time of the sign-in or of the last reauthentication
}

func readAssurance(tx *store.Tx, d deviceRow) (out assurance, err error) {
	if err = tx.One(selectAssurance, []any{d.id}, &out.multiFactor, &out.confirmed); errors.Is(err, store.ErrNone) {
		return assurance{confirmed: d.created}, nil
	}
	return out, err
}

func (a assurance) write(tx *store.Tx, device string) error {
	_, err := tx.Exec(upsertAssurance, device, a.multiFactor, a.confirmed)
	return err
}

func readFactorPolicy(tx *store.Tx, organisation string) (p wire.SecondFactorPolicy, err error) {
	if p.Required, err = one(tx, selectFactorPolicy, scanText, organisation); errors.Is(err, store.ErrNone) {
		return wire.SecondFactorPolicy{Required: wire.RequiredForNone}, nil
	}
	return p, err
}

func isFactorRequired(tx *store.Tx, a accountRow) (bool, error) {
	p, err := readFactorPolicy(tx, a.organisation)
	privileged := slices.ContainsFunc(a.roles, func(role policy.Role) bool { return role != policy.Member && role != policy.Moderator })
	return p.Required == wire.RequiredForEveryone || p.Required == wire.RequiredForAdministrators && privileged, err
}

// enforceFactorPolicy refuses a session that began without a second factor if the account now needs
// one, because the policy or its roles have changed. Bots and integrations have no user to ask.
func enforceFactorPolicy(tx *store.Tx, a accountRow, d deviceRow, e entry) error {
	if isBot(a.id) || d.isIntegration() {
		return nil
	}
	if required, err := isFactorRequired(tx, a); err != nil || !required {
		return err
	}
	if proved, err := readAssurance(tx, d); err != nil || proved.multiFactor {
		return err
	}
	return refuse(e, causeSingleFactor, problem.New(http.StatusUnauthorized, "the organisation now requires a second factor", "sign in again"))
}

// announceRoles tells token verifiers that an account's roles or state have changed. They apply new
// roles to tokens that are already issued, so it first signs out the devices that lack a second
// factor which the account now needs.
func announceRoles(tx *store.Tx, s *Service, a accountRow) error {
	open, err := store.All(tx, openDevices, []any{a.id}, scanDevice)
	if err != nil {
		return err
	}
	for _, d := range open {
		if err = enforceFactorPolicy(tx, a, d, entry{}); errors.As(err, new(*refusal)) {
			err = s.signOut(tx, d)
		}
		if err != nil {
			return err
		}
	}
	return s.notify(tx, a.id, "")
}

// factorAdministration serves the policy, and the factors of other users.
type factorAdministration struct{ service *Service }

type factorPolicyIn struct {
	Organisation string `query:"organisation" maxLength:"253" doc:"Domain of the organisation. For operators; other users see their own organisation."`
	Body         wire.SecondFactorPolicy
}

func (f factorAdministration) register(api huma.API) {
	s := f.service
	huma.Register(api, operation("get-second-factor-policy", http.MethodGet, "/v1/second-factor-policy", "Get the second-factor policy", needs{level: administers}, 200, 404),
		func(ctx context.Context, in *ofOrganisation) (*body[wire.SecondFactorPolicy], error) {
			return give(readObject(ctx, s, func(tx *store.Tx) (wire.SecondFactorPolicy, error) {
				organisation, err := resolveOrganisation(tx, s, who(ctx), in.Organisation)
				if err != nil {
					return wire.SecondFactorPolicy{}, err
				}
				return readFactorPolicy(tx, organisation)
			}))
		})
	huma.Register(api, operation("change-second-factor-policy", http.MethodPut, "/v1/second-factor-policy", "Set the second-factor policy", needs{level: administers, right: policy.Settings}, 200, 404, 409),
		func(ctx context.Context, in *factorPolicyIn) (*body[wire.SecondFactorPolicy], error) {
			return give(in.Body, s.answer(ctx, s.update(ctx, func(tx *store.Tx) error { return f.setPolicy(tx, who(ctx), in) })))
		})
	huma.Register(api, operation("list-user-factors", http.MethodGet, "/v1/users/{user}/factors", "List a user's second factors", needs{level: administers, right: policy.SeeAccounts}, 200, 404),
		func(ctx context.Context, in *userIn) (*body[wire.Factors], error) {
			return give(readObject(ctx, s, func(tx *store.Tx) (wire.Factors, error) {
				set, err := f.loadTarget(tx, who(ctx), in.User)
				if err != nil {
					return wire.Factors{}, err
				}
				return set.describe()
			}))
		})
	huma.Register(api, operation("reset-user-factors", http.MethodDelete, "/v1/users/{user}/factors", "Remove a user's second factors and sign the user out", needs{level: administers, right: policy.Accounts}, 204, 404, 409),
		func(ctx context.Context, in *userIn) (*nothing, error) {
			return nil, s.answer(ctx, s.update(ctx, func(tx *store.Tx) error { return f.resetFactors(tx, who(ctx), in.User) }))
		})
}

func (f factorAdministration) setPolicy(tx *store.Tx, c *caller, in *factorPolicyIn) error {
	if err := f.service.still(tx, c, policy.Settings); err != nil {
		return err
	}
	organisation, err := resolveOrganisation(tx, f.service, c, in.Organisation)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(upsertFactorPolicy, organisation, in.Body.Required); err != nil {
		return err
	}
	e := c.entry("factor.policy", organisation, "required: "+in.Body.Required)
	if !c.operator {
		if err := enforceFactorPolicy(tx, c.account, c.device, e); errors.As(err, new(*refusal)) {
			return refuse(e, causeSingleFactor, problem.Coded(http.StatusConflict, wire.CodeEnrollFirst, "this policy would end your own session", "add a second factor to your account first"))
		} else if err != nil {
			return err
		}
	}
	return f.service.record(tx, e)
}

func (f factorAdministration) loadTarget(tx *store.Tx, c *caller, account string) (factorSet, error) {
	if _, err := f.service.target(tx, c, account); err != nil {
		return factorSet{}, err
	}
	if isBot(account) {
		return factorSet{}, errBotCredentials()
	}
	return loadFactors(tx, f.service, account)
}

func (f factorAdministration) resetFactors(tx *store.Tx, c *caller, account string) error {
	if err := f.service.still(tx, c, policy.Accounts); err != nil {
		return err
	}
	set, err := f.loadTarget(tx, c, account)
	if err != nil {
		return err
	}
	e := c.entry("factor.reset", set.account.organisation, account)
	if err := f.service.above(c, set.account, e); err != nil {
		return err
	}
	if c.account.id == account { // would bypass reauthentication
		return refuse(e, CauseRight+" reset own factors", problem.New(http.StatusConflict, "you cannot reset your own second factors", "change them on your account page"))
	}
	if err := set.clear(); err != nil {
		return err
	}
	if err := f.service.signOutAll(tx, account, ""); err != nil {
		return err
	}
	return f.service.record(tx, e)
}
