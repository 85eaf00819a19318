// Package signin implements sign-up and sign-in with a password or a passkey.
//
// Every sign-in of a person ends in Finisher.Finish, which applies the second factor. Another
// method, such as single sign-on, verifies its own proof and then calls it.
package signin

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/feature/identity/provenance"
	"github.com/sotto-edge/sotto/feature/identity/route"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// passwordMethod names the sign-in method that every organisation has.
const passwordMethod = "password"

// Providers is what the organisation's identity providers mean for other sign-ins.
type Providers interface {
	// CheckLocalSignIn refuses a password or a passkey where single sign-on is required.
	CheckLocalSignIn(tx *store.Tx, a core.Account, e core.Entry) error
	// AddSignInProvider adds the provider of a mail domain, if it has one, to out.
	AddSignInProvider(tx *store.Tx, out *wire.Bootstrap, domain string) error
}

type byEmail struct {
	Email string `query:"email" maxLength:"254" required:"true"`
}

// Service serves sign-up, and sign-in with a password or a passkey.
type Service struct {
	core       *core.Core
	codes      *accounts.Codes
	passwords  *accounts.Passwords
	challenges *factors.Challenges
	finisher   *Finisher
	sso        Providers
	keyService func(domain string) [][]byte
}

// New returns a Service.
func New(core *core.Core, codes *accounts.Codes, passwords *accounts.Passwords, challenges *factors.Challenges, finisher *Finisher, sso Providers, keyService func(domain string) [][]byte) *Service {
	return &Service{core: core, codes: codes, passwords: passwords, challenges: challenges, finisher: finisher, sso: sso, keyService: keyService}
}

// Register adds the operations to the API.
func (s *Service) Register(api huma.API) {
	huma.Register(api, route.Describe("bootstrap", http.MethodGet, "/v1/bootstrap", "Look up the organisation of an email address", route.Needs{}, 200, 404),
		func(ctx context.Context, in *byEmail) (*route.Body[*wire.Bootstrap], error) {
			return route.Respond(s.describeOrganisation(ctx, in.Email))
		})
	huma.Register(api, route.Describe("sign-up", http.MethodPost, "/v1/accounts", "Create an account and sign in", route.Needs{Level: route.DeviceKey, Secret: true}, 201, 400, 403, 409, 410),
		func(ctx context.Context, in *route.Body[wire.SignUp]) (*route.Body[*wire.Session], error) {
			return route.Respond(s.signUp(ctx, core.CallerOf(ctx).Key, in.Body))
		})
	huma.Register(api, route.Describe("sign-in", http.MethodPost, "/v1/session", "Sign in to an account without a second factor", route.Needs{Level: route.DeviceKey, Secret: true}, 200, 400, 401, 403),
		func(ctx context.Context, in *route.Body[wire.SignIn]) (*route.Body[*wire.Session], error) {
			step, err := s.signIn(ctx, core.CallerOf(ctx).Key, in.Body, false)
			return route.Respond(step.Session, err)
		})
	device := route.Needs{Level: route.DeviceKey, Secret: true}
	huma.Register(api, route.Describe("sign-in-with-password", http.MethodPost, "/v1/sign-in/password", "Begin a sign-in with a password", device, 200, 400, 401, 403),
		func(ctx context.Context, in *route.Body[wire.SignIn]) (*route.Body[wire.SignInStep], error) {
			return route.Respond(s.signIn(ctx, core.CallerOf(ctx).Key, in.Body, true))
		})
	huma.Register(api, route.Describe("sign-in-enroll-totp", http.MethodPost, "/v1/sign-in/totp", "Get a TOTP key to enroll during a sign-in", device, 200, 400, 410),
		func(ctx context.Context, in *route.Body[wire.FlowReference]) (*route.Body[wire.TOTPEnrollment], error) {
			return route.Respond(factors.RunStep(ctx, s.core, func(tx *store.Tx) (wire.TOTPEnrollment, error) {
				return s.challenges.OfferTOTP(tx, core.CallerOf(ctx).Key.Thumbprint(), in.Body.Flow)
			}))
		})
	huma.Register(api, route.Describe("sign-in-passkey-options", http.MethodPost, "/v1/sign-in/passkey", "Get the WebAuthn options for a sign-in", device, 200, 400, 409, 410),
		func(ctx context.Context, in *route.Body[wire.PasskeyRequest]) (*route.Body[wire.PasskeyOptions], error) {
			return route.Respond(factors.RunStep(ctx, s.core, func(tx *store.Tx) (wire.PasskeyOptions, error) {
				if in.Body.Flow == "" {
					return s.challenges.BeginPasswordless(tx, core.CallerOf(ctx).Key.Thumbprint(), in.Body)
				}
				return s.challenges.OfferPasskey(tx, core.CallerOf(ctx).Key.Thumbprint(), in.Body)
			}))
		})
	huma.Register(api, route.Describe("sign-in-with-factor", http.MethodPost, "/v1/sign-in/factor", "Finish a sign-in with a code or a passkey", device, 200, 400, 401, 403, 410, 429),
		func(ctx context.Context, in *route.Body[wire.FactorResponse]) (*route.Body[wire.SignInStep], error) {
			return route.Respond(factors.RunStep(ctx, s.core, func(tx *store.Tx) (wire.SignInStep, error) {
				return s.completeFactor(tx, core.CallerOf(ctx).Key.Thumbprint(), in.Body)
			}))
		})
}

// signIn verifies a password. Unless a directory checks it, every address costs the same queries and
// one hash. An account that needs a second factor is refused unless the client can continue (multiStep).
func (s *Service) signIn(ctx context.Context, key token.ProofKey, in wire.SignIn, multiStep bool) (out wire.SignInStep, err error) {
	email, domain, err := input.ParseEmail(in.Email)
	if err != nil {
		return out, core.BadRequest(err)
	}
	name, err := input.ParseDeviceName(in.DeviceName)
	if err != nil {
		return out, core.BadRequest(err)
	}
	var a core.Account
	var stored provenance.Password
	e := core.Entry{Event: "session.open"}
	subject, known := email, false // a key that was signed in before has its own lockout and hashing queue
	err = s.core.View(ctx, func(tx *store.Tx) error {
		var err error
		if a, err = core.FindAccountByEmail(tx, email); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		o, err := core.FindOrganisationByMail(tx, domain)
		if err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		e.Organisation, e.Actor = o.Domain, a.ID
		if stored, err = provenance.ReadPassword(tx, a.ID); err != nil {
			return err
		}
		if known, err = devices.IsKnownKey(tx, a.ID, key.Thumbprint()); known {
			subject = email + " " + key.Thumbprint()
		}
		return err
	})
	if err != nil {
		return out, s.core.ReportError(ctx, err)
	}
	verdict, err := s.passwords.Authenticate(ctx, accounts.Attempt{
		Account: a, Password: in.Password, KnownKey: known, Subject: subject, Entry: e, Wrong: errSignInFailed(),
	})
	if err != nil {
		return out, s.core.ReportError(ctx, err)
	}
	err = s.core.Update(ctx, func(tx *store.Tx) (err error) {
		if err := s.sso.CheckLocalSignIn(tx, a, e); err != nil {
			return err
		}
		var basis confirmation.Basis
		if verdict.UseDirectory != nil {
			basis, err = verdict.UseDirectory(tx)
		} else {
			basis, err = provenance.UsePassword(tx, a.ID, key.Thumbprint(), stored)
		}
		if errors.Is(err, provenance.ErrPasswordReplaced) {
			return core.Refuse(e, core.CausePassword, errSignInFailed())
		} else if err != nil {
			return err
		}
		out, err = s.finisher.Finish(tx, factors.Authentication{Account: a.ID, Thumbprint: key.Thumbprint(), DeviceName: name, Basis: basis})
		if err == nil && out.Session == nil && !multiStep {
			return core.Refuse(e, core.CauseSingleFactor, errSecondFactorRequired("the account needs a second factor"))
		}
		return err
	})
	return out, s.core.ReportError(ctx, err)
}

// completeFactor verifies or enrolls a factor, and signs the device in.
func (s *Service) completeFactor(tx *store.Tx, thumbprint string, in wire.FactorResponse) (wire.SignInStep, error) {
	proof, recoveryCodes, err := s.challenges.Complete(tx, thumbprint, in)
	if err != nil {
		return wire.SignInStep{}, err
	}
	step, err := s.finisher.Finish(tx, proof)
	step.RecoveryCodes = recoveryCodes
	return step, err
}

// errSignInFailed returns the problem for every failed sign-in, whatever the cause.
func errSignInFailed() *problem.Problem {
	return problem.Coded(http.StatusUnauthorized, wire.CodeSignIn, "wrong email address or password", "after several failed attempts, wait a few minutes; an administrator can reset your password")
}

func errSecondFactorRequired(detail string) *problem.Problem {
	return problem.Coded(http.StatusForbidden, wire.CodeSecondFactorRequired, detail, "sign in with a client that supports second factors")
}
