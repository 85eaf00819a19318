package identity

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/identity/password"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/internal/token"
)

// bootstrap says which organisation an address belongs to, and nothing of whether it has an account.
func (s *Service) bootstrap(ctx context.Context, email string) (*wire.Bootstrap, error) {
	_, domain, err := address(email)
	if err != nil {
		return nil, bad(err)
	}
	var out *wire.Bootstrap
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		o, err := organisationByMail(tx, domain)
		if organisation, ofBot := strings.CutSuffix(domain, botMailSuffix); ofBot {
			o, err = organisationOf(tx, organisation)
		} else if organisation, ofApplication := strings.CutSuffix(domain, applicationMailSuffix); ofApplication {
			o, err = organisationOf(tx, organisation)
		}
		if errors.Is(err, store.ErrNone) {
			return problem.New(http.StatusNotFound, "no organisation here has the mail domain "+domain, "an administrator can add it")
		} else if err != nil {
			return err
		}
		p, err := policyOf(o.policy)
		if err != nil {
			return err
		}
		out = &wire.Bootstrap{Domain: o.domain, Name: o.name, Methods: []string{passwordMethod}, SignUp: p.SignUp}
		if o.claim != "" {
			out.SignUp = claimCode
		}
		if roots := s.cfg.KeyService(o.domain); len(roots) > 0 {
			out.KMS = &wire.KeyService{Domain: o.domain, Roots: roots}
		}
		return addSignInProvider(tx, out, domain)
	})
	return out, s.answer(ctx, err)
}

func codeSpent() *problem.Problem {
	return problem.Coded(http.StatusGone, wire.CodeSpent, "the code is unknown, already used or expired", "ask an administrator of your organisation for a new one")
}

func weak(err error) *problem.Problem {
	return problem.Coded(http.StatusBadRequest, wire.CodeWeak, err.Error(), "")
}

// admission is by what somebody may have an account.
type admission struct {
	organisation organisationRow
	roles        policy.Roles
	code         string // id of the invitation; empty: none was needed
}

// admit finds out whether an address may have an account with a code.
func (s *Service) admit(tx *store.Tx, email, domain, code string, e *entry) (admission, error) {
	var a admission
	var err error
	if a.organisation, err = organisationByMail(tx, domain); errors.Is(err, store.ErrNone) {
		return a, refuse(*e, CauseCode, codeSpent())
	} else if err != nil {
		return a, err
	}
	e.Organisation = a.organisation.domain
	if claim := a.organisation.claim; claim != "" {
		if !s.codes.matches(claimCode, claim, code) {
			return a, refuse(*e, CauseCode, codeSpent())
		}
		a.roles = policy.First()
		return a, nil
	}
	if code != "" {
		c, err := s.spendable(tx, invitationCode, email, code)
		// An organisation gives roles in itself alone, also when another one has its mail domain meanwhile.
		if errors.Is(err, store.ErrNone) || err == nil && c.organisation != a.organisation.domain {
			return a, refuse(*e, CauseCode, codeSpent())
		}
		a.roles, a.code = c.roles, c.id
		return a, err
	}
	p, err := policyOf(a.organisation.policy)
	if err != nil {
		return a, err
	}
	if p.SignUp != policy.Open {
		return a, refuse(*e, CauseCode, codeSpent())
	}
	a.roles = policy.Roles{policy.Member}
	return a, nil
}

// spendable returns the code of a kind that was made for an address and is what somebody has typed.
func (s *Service) spendable(tx *store.Tx, kind, email, typed string) (codeRow, error) {
	all, err := store.All(tx, codesFor, []any{email, kind, store.Micros(s.cfg.Now())}, scanCode)
	if err != nil {
		return codeRow{}, err
	}
	for _, c := range all {
		if s.codes.matches(kind, c.id, typed) {
			return c, nil
		}
	}
	return codeRow{}, store.ErrNone
}

// signUp makes an account and signs its first device in.
func (s *Service) signUp(ctx context.Context, key token.ProofKey, in wire.SignUp) (*wire.Session, error) {
	email, domain, err := address(in.Email)
	if err != nil {
		return nil, bad(err)
	}
	name, err := label(in.Name)
	if err != nil {
		return nil, bad(errors.New("name: " + err.Error()))
	}
	device, err := deviceName(in.DeviceName)
	if err != nil {
		return nil, bad(err)
	}
	e := entry{Event: "account.create"}
	// Whoever has no code is sent away before any work is done for him.
	if err := s.cfg.Store.View(ctx, func(tx *store.Tx) error { _, err := s.admit(tx, email, domain, in.Code, &e); return err }); err != nil {
		return nil, s.answer(ctx, err)
	}
	hash, err := s.choose(ctx, s.passwords.strangers, in.Password, email, name)
	if err != nil {
		return nil, err
	}
	var out *wire.Session
	err = s.update(ctx, func(tx *store.Tx) error {
		by, err := s.admit(tx, email, domain, in.Code, &e)
		if err != nil {
			return err
		}
		if _, err := one(tx, accountByMail, scanAccount, email); err == nil {
			return problem.New(http.StatusConflict, "an account with this address already exists", "sign in, or ask an administrator for a password reset code")
		} else if !errors.Is(err, store.ErrNone) {
			return err
		}
		if _, err := tx.Exec(claimed, by.organisation.domain); err != nil {
			return err
		}
		if by.code != "" {
			if _, err := tx.Exec(spendKind, email, invitationCode); err != nil {
				return err
			}
		}
		now := store.Micros(s.cfg.Now())
		a := accountRow{id: id.New("u_"), organisation: by.organisation.domain, email: email, name: name, roles: by.roles, state: active, created: now, seen: now}
		if err := checkLocalSignIn(tx, a, e); err != nil {
			return err
		}
		if _, err := tx.Exec(addAccount, a.id, a.organisation, a.email, a.name, keepRoles(a.roles), a.state, a.created, a.seen); err != nil {
			return err
		}
		if _, err := tx.Exec(putPassword, a.id, hash, now); err != nil {
			return err
		}
		e.Actor, e.Object = a.id, a.id
		if err := s.record(tx, e); err != nil {
			return err
		}
		step, err := signInFlows{s}.finish(tx, authentication{account: a.id, thumbprint: key.Thumbprint(), deviceName: device})
		out = step.Session
		return err
	})
	if err == nil && out == nil {
		return nil, errSecondFactorRequired("the account was created, and must enroll a second factor at its first sign-in")
	}
	return out, s.answer(ctx, err)
}

// choose hashes a password that its owner has chosen, unless it is a bad one.
func (s *Service) choose(ctx context.Context, by *password.Hasher, chosen string, own ...string) (string, error) {
	if err := password.Check(chosen, own...); err != nil {
		return "", weak(err)
	}
	hash, err := by.Hash(ctx, chosen)
	if errors.Is(err, password.ErrBusy) {
		return "", busy()
	}
	return hash, s.answer(ctx, err)
}

// resetPassword sets a password for a code of an administrator.
func (s *Service) resetPassword(ctx context.Context, email, code, chosen string) error {
	email, _, err := address(email)
	if err != nil {
		return bad(err)
	}
	e := entry{Event: "password.reset"}
	check := func(tx *store.Tx) (a accountRow, err error) {
		if a, err = one(tx, accountByMail, scanAccount, email); err == nil {
			e.Organisation, e.Actor, e.Object = a.organisation, a.id, a.id
			_, err = s.spendable(tx, resetCode, email, code)
		}
		if errors.Is(err, store.ErrNone) {
			err = refuse(e, CauseCode, codeSpent())
		}
		return a, err
	}
	var a accountRow
	if err := s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) { a, err = check(tx); return err }); err != nil {
		return s.answer(ctx, err)
	}
	hash, err := s.choose(ctx, s.passwords.strangers, chosen, a.email, a.name)
	if err != nil {
		return err
	}
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		a, err := check(tx)
		if err != nil {
			return err
		}
		if _, err := tx.Exec(spendKind, email, resetCode); err != nil {
			return err
		}
		if _, err := tx.Exec(putPassword, a.id, hash, store.Micros(s.cfg.Now())); err != nil {
			return err
		}
		if err := s.signOutAll(tx, a.id, ""); err != nil {
			return err
		}
		return s.record(tx, e)
	}))
}
