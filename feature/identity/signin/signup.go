package signin

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/factors"
	"github.com/sotto-edge/sotto/feature/identity/input"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// describeOrganisation returns the organisation of an address, without disclosing whether the
// address has an account.
func (s *Service) describeOrganisation(ctx context.Context, email string) (*wire.Bootstrap, error) {
	_, domain, err := input.ParseEmail(email)
	if err != nil {
		return nil, core.BadRequest(err)
	}
	var out *wire.Bootstrap
	err = s.core.View(ctx, func(tx *store.Tx) error {
		o, err := core.FindOrganisationByMail(tx, domain)
		if organisation, ofBot := strings.CutSuffix(domain, core.BotMailSuffix); ofBot {
			o, err = core.FindOrganisation(tx, organisation)
		} else if organisation, ofApplication := strings.CutSuffix(domain, core.ApplicationMailSuffix); ofApplication {
			o, err = core.FindOrganisation(tx, organisation)
		}
		if errors.Is(err, store.ErrNone) {
			return problem.New(http.StatusNotFound, "no organisation here has the mail domain "+domain, "an administrator can add it")
		} else if err != nil {
			return err
		}
		p, err := core.ParsePolicy(o.Policy)
		if err != nil {
			return err
		}
		out = &wire.Bootstrap{Domain: o.Domain, Name: o.Name, Methods: []string{passwordMethod}, SignUp: p.SignUp}
		if o.Claim != "" {
			out.SignUp = accounts.ClaimCode
		}
		if roots := s.keyService(o.Domain); len(roots) > 0 {
			out.KMS = &wire.KeyService{Domain: o.Domain, Roots: roots}
		}
		return s.sso.AddSignInProvider(tx, out, domain)
	})
	return out, s.core.ReportError(ctx, err)
}

// signUp creates an account, and signs its first device in.
func (s *Service) signUp(ctx context.Context, key token.ProofKey, in wire.SignUp) (*wire.Session, error) {
	email, domain, err := input.ParseEmail(in.Email)
	if err != nil {
		return nil, core.BadRequest(err)
	}
	name, err := input.ParseName(in.Name)
	if err != nil {
		return nil, core.BadRequest(errors.New("name: " + err.Error()))
	}
	device, err := input.ParseDeviceName(in.DeviceName)
	if err != nil {
		return nil, core.BadRequest(err)
	}
	e := core.Entry{Event: "account.create"}
	// A request without a valid code is refused before its password is hashed.
	if err := s.core.View(ctx, func(tx *store.Tx) error { _, err := s.codes.CheckAdmission(tx, email, domain, in.Code, &e); return err }); err != nil {
		return nil, s.core.ReportError(ctx, err)
	}
	hash, err := s.passwords.HashNew(ctx, false, in.Password, email, name)
	if err != nil {
		return nil, err
	}
	var out *wire.Session
	err = s.core.Update(ctx, func(tx *store.Tx) error {
		admitted, err := s.codes.CheckAdmission(tx, email, domain, in.Code, &e)
		if err != nil {
			return err
		}
		if _, err := core.FindAccountByEmail(tx, email); err == nil {
			return problem.New(http.StatusConflict, "an account with this address already exists", "sign in, or ask an administrator for a password reset code")
		} else if !errors.Is(err, store.ErrNone) {
			return err
		}
		if err := admitted.Consume(tx, email); err != nil {
			return err
		}
		now := store.Micros(s.core.Now())
		a := core.Account{ID: id.New("u_"), Organisation: admitted.Organisation.Domain, Email: email, Name: name, Roles: admitted.Roles, State: core.Active, Created: now}
		if err := s.sso.CheckLocalSignIn(tx, a, e); err != nil {
			return err
		}
		if err := accounts.Insert(tx, a); err != nil {
			return err
		}
		if err := accounts.StorePassword(tx, a.ID, hash, now); err != nil {
			return err
		}
		e.Actor, e.Object = a.ID, a.ID
		if err := s.core.Record(tx, e); err != nil {
			return err
		}
		step, err := s.finisher.Finish(tx, factors.Authentication{Account: a.ID, Thumbprint: key.Thumbprint(), DeviceName: device})
		out = step.Session
		return err
	})
	if err == nil && out == nil {
		return nil, errSecondFactorRequired("the account was created, and must enroll a second factor at its first sign-in")
	}
	return out, s.core.ReportError(ctx, err)
}
