package identity

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/store"
)

// How long codes are good for.
const (
	invitationLife = 7 * 24 * time.Hour
	resetLife      = 24 * time.Hour
)

func notThere(what string) *problem.Problem {
	return problem.New(http.StatusNotFound, "no such "+what, "")
}

// scope returns the organisation that a request is about: the caller's own, or the one that an operator names.
func (s *Service) scope(c *caller, named string) (string, error) {
	own := c.account.organisation
	if c.operator {
		own = s.cfg.Name
	}
	if named == "" || named == own {
		return own, nil
	}
	if !c.roles().May(policy.Organisations) {
		return "", notThere("organisation")
	}
	return named, nil
}

// still sees in the transaction of a change that its sender may do it: he may have been shut out meanwhile.
func (s *Service) still(tx *store.Tx, c *caller, right policy.Right) error {
	if c.operator {
		return nil
	}
	e := c.entry("change", c.account.organisation, "")
	_, a, _, err := s.owner(tx, c.device.id, &e)
	if err != nil {
		return err
	}
	if !a.roles.May(right) {
		return refuse(e, CauseRight+Cause(" "+string(right)), forbidden())
	}
	c.account = a // whose roles may be others by now
	return nil
}

// target returns an account that the caller may see.
func (s *Service) target(tx *store.Tx, c *caller, account string) (accountRow, error) {
	a, err := accountOf(tx, account)
	if err == nil {
		_, err = s.scope(c, a.organisation)
	}
	if errors.Is(err, store.ErrNone) {
		err = notThere("user")
	}
	return a, err
}

// above refuses what would give an administrator the account of somebody whom he has not chosen.
func (s *Service) above(c *caller, a accountRow, e entry) error {
	if role := c.roles().MayGive(a.roles, nil); role != "" {
		return refuse(e, CauseRight+Cause(" change who is "+string(role)), forbidden())
	}
	return nil
}

// mayShutOut lets officers shut anybody out, and administrators those whom they choose.
func (s *Service) mayShutOut(c *caller, a accountRow, e entry) error {
	if c.roles().May(policy.Audit) {
		return nil
	}
	return s.above(c, a, e)
}

func (s *Service) user(ctx context.Context, c *caller, account string) (out wire.User, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		a, err := s.target(tx, c, account)
		out = a.user()
		return err
	})
	return out, s.answer(ctx, err)
}

// setUser changes an account. Nobody changes his own roles or state: that takes another one.
func (s *Service) setUser(ctx context.Context, c *caller, account string, to wire.UserChange) (out wire.User, err error) {
	err = s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.SeeAccounts); err != nil {
			return err
		}
		a, err := s.target(tx, c, account)
		if err != nil {
			return err
		}
		was := a
		e := c.entry("account.change", a.organisation, a.id)
		if to.Name != nil {
			if a.name, err = label(*to.Name); err != nil {
				return bad(errors.New("name: " + err.Error()))
			}
		}
		if to.Roles != nil {
			if a.roles, err = policy.ParseRoles(*to.Roles); err != nil {
				return bad(errors.New("roles: " + err.Error()))
			}
		}
		if to.State != nil {
			a.state = *to.State
		}
		if err := s.mayChange(c, was, a, e); err != nil {
			return err
		}
		if _, err := tx.Exec(setAccount, a.name, keepRoles(a.roles), a.state, a.id); err != nil {
			return err
		}
		if a.state != was.state { // a directory must not undo this decision
			if _, err := tx.Exec(clearSuspended, a.id); err != nil {
				return err
			}
		}
		if a.state == disabled && was.state != disabled {
			e.Event = "account.disable"
			if err := s.signOutAll(tx, a.id, ""); err != nil {
				return err
			}
		} else if a.state != was.state {
			e.Event = "account.enable"
			if _, err := tx.Exec(seenAccount, store.Micros(s.cfg.Now()), a.id); err != nil { // or it is unused for too long again
				return err
			}
		}
		out = a.user()
		if !slices.Equal(was.roles, a.roles) {
			// Whoever has a reset code made for what somebody was has no claim on what he is now.
			if _, err := tx.Exec(spendKind, a.email, resetCode); err != nil {
				return err
			}
			r := e
			r.Event, r.Object = "account.roles", a.id+": "+a.roles.String()
			if err := s.record(tx, r); err != nil {
				return err
			}
		}
		if a.state != was.state || !slices.Equal(was.roles, a.roles) {
			if err := announceRoles(tx, s, a); err != nil {
				return err
			}
		}
		return s.record(tx, e)
	})
	return out, s.answer(ctx, err)
}

// mayChange says whether an account may be changed from one thing into another.
func (s *Service) mayChange(c *caller, was, a accountRow, e entry) error {
	self := !c.operator && c.account.id == a.id
	if a.name != was.name {
		if !c.roles().May(policy.Accounts) {
			return refuse(e, CauseRight+" change accounts", forbidden())
		}
	}
	if !slices.Equal(a.roles, was.roles) {
		if isBot(a.id) {
			return errBotCredentials()
		}
		if role := c.roles().MayGive(was.roles, a.roles); role != "" || self {
			return refuse(e, CauseRight+Cause(" give or take "+string(role)), forbidden())
		}
	}
	if a.state != was.state {
		if !c.roles().May(policy.ShutOut) || self {
			return refuse(e, CauseRight+" enable or disable", forbidden())
		}
		return s.mayShutOut(c, was, e)
	}
	return nil
}

// removeUser deletes an account. Its id stays in the audit, and is never used again.
func (s *Service) removeUser(ctx context.Context, c *caller, account string) error {
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return err
		}
		a, err := s.target(tx, c, account)
		if err != nil {
			return err
		}
		e := c.entry("account.delete", a.organisation, a.id)
		if err := s.above(c, a, e); err != nil {
			return err
		}
		if !c.operator && c.account.id == a.id {
			return problem.New(http.StatusConflict, "you cannot delete your own account", "ask another administrator")
		}
		if err := s.signOutAll(tx, a.id, ""); err != nil {
			return err
		}
		if err := requestWipes(tx, s, a, "", c.actor()); err != nil {
			return err
		}
		if err := s.notify(tx, a.id, ""); err != nil {
			return err
		}
		if _, err := tx.Exec(spendKind, a.email, resetCode); err != nil { // the address may have another account one day
			return err
		}
		for _, q := range []store.Query{dropDevicesOf, dropPassword, dropAccount} {
			if _, err := tx.Exec(q, a.id); err != nil {
				return err
			}
		}
		return s.record(tx, e)
	}))
}

// resetUser makes a code by which somebody sets a new password.
func (s *Service) resetUser(ctx context.Context, c *caller, account, key string) (wire.Reset, error) {
	made, err := once(ctx, s, c, key, []string{"reset", account}, func(tx *store.Tx) (keptCode, error) {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return keptCode{}, err
		}
		a, err := s.target(tx, c, account)
		if err != nil {
			return keptCode{}, err
		}
		if isBot(a.id) {
			return keptCode{}, errBotCredentials()
		}
		e := c.entry("password.reset.offer", a.organisation, a.id)
		if err := s.above(c, a, e); err != nil {
			return keptCode{}, err
		}
		r, err := s.makeCode(tx, codeRow{kind: resetCode, organisation: a.organisation, email: a.email}, resetLife)
		if err != nil {
			return keptCode{}, err
		}
		return keptCode{r.id}, s.record(tx, e)
	})
	if err != nil {
		return wire.Reset{}, s.answer(ctx, err)
	}
	row, err := s.code(ctx, made.ID)
	return wire.Reset{Code: s.codes.of(resetCode, made.ID), Expires: store.Time(row.expires)}, err
}

// keptCode is what an idempotency key remembers of a code: not the code.
type keptCode struct {
	ID string `json:"id"`
}

func (s *Service) makeCode(tx *store.Tx, c codeRow, life time.Duration) (codeRow, error) {
	c.id, c.expires = id.New("c_"), store.Micros(s.cfg.Now().Add(life))
	_, err := tx.Exec(addCode, c.id, c.kind, c.organisation, c.email, keepRoles(c.roles), c.expires)
	return c, err
}

func (s *Service) code(ctx context.Context, id string) (c codeRow, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		c, err = one(tx, getCode, scanCode, id)
		return err
	})
	if errors.Is(err, store.ErrNone) {
		return c, codeSpent()
	}
	return c, s.answer(ctx, err)
}

// invite lets somebody make an account.
func (s *Service) invite(ctx context.Context, c *caller, organisation, to string, names []string, key string) (wire.Invitation, error) {
	organisation, err := s.scope(c, organisation)
	if err != nil {
		return wire.Invitation{}, err
	}
	email, domain, err := address(to)
	if err != nil {
		return wire.Invitation{}, bad(err)
	}
	if len(names) == 0 {
		names = []string{string(policy.Member)}
	}
	roles, err := policy.ParseRoles(names)
	if err != nil {
		return wire.Invitation{}, bad(errors.New("roles: " + err.Error()))
	}
	made, err := once(ctx, s, c, key, []any{"invite", organisation, email, roles}, func(tx *store.Tx) (keptCode, error) {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return keptCode{}, err
		}
		e := c.entry("invitation.create", organisation, email)
		if role := c.roles().MayGive(nil, roles); role != "" {
			return keptCode{}, refuse(e, CauseRight+Cause(" give "+string(role)), forbidden())
		}
		if o, err := organisationByMail(tx, domain); errors.Is(err, store.ErrNone) || err == nil && o.domain != organisation {
			return keptCode{}, bad(errors.New("email: " + domain + " is not a mail domain of the organisation: add it first"))
		} else if err != nil {
			return keptCode{}, err
		}
		if _, err := one(tx, accountByMail, scanAccount, email); err == nil {
			return keptCode{}, problem.New(http.StatusConflict, "an account with this address already exists", "")
		} else if !errors.Is(err, store.ErrNone) {
			return keptCode{}, err
		}
		i, err := s.makeCode(tx, codeRow{kind: invitationCode, organisation: organisation, email: email, roles: roles}, invitationLife)
		if err != nil {
			return keptCode{}, err
		}
		return keptCode{i.id}, s.record(tx, e)
	})
	if err != nil {
		return wire.Invitation{}, s.answer(ctx, err)
	}
	row, err := s.code(ctx, made.ID)
	if err != nil {
		return wire.Invitation{}, err
	}
	out := row.invitation()
	out.Code = s.codes.of(invitationCode, row.id)
	return out, nil
}

func (s *Service) invitations(ctx context.Context, c *caller, organisation string) ([]wire.Invitation, error) {
	organisation, err := s.scope(c, organisation)
	if err != nil {
		return nil, err
	}
	var out []wire.Invitation
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		all, err := store.All(tx, codesOf, []any{organisation, invitationCode, store.Micros(s.cfg.Now())}, scanCode)
		out = make([]wire.Invitation, len(all))
		for i, r := range all {
			out[i] = r.invitation()
		}
		return err
	})
	return out, s.answer(ctx, err)
}

func (s *Service) uninvite(ctx context.Context, c *caller, invitation string) error {
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if err := s.still(tx, c, policy.Accounts); err != nil {
			return err
		}
		r, err := one(tx, getCode, scanCode, invitation)
		if err == nil {
			_, err = s.scope(c, r.organisation)
		}
		if errors.Is(err, store.ErrNone) || err == nil && r.kind != invitationCode {
			return notThere("invitation")
		} else if err != nil {
			return err
		}
		if _, err := tx.Exec(dropCode, r.id); err != nil {
			return err
		}
		return s.record(tx, c.entry("invitation.delete", r.organisation, r.email))
	}))
}

func marshal(v any) (string, error) {
	text, err := json.Marshal(v)
	return string(text), err
}
