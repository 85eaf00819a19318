package identity

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/identity/password"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/store"
)

// rename changes the name that a user goes by.
func (s *Service) rename(ctx context.Context, c *caller, to string) (wire.Person, error) {
	name, err := label(to)
	if err != nil {
		return wire.Person{}, bad(errors.New("name: " + err.Error()))
	}
	var out wire.Person
	err = s.update(ctx, func(tx *store.Tx) error {
		e := c.entry("account.change", c.account.organisation, c.account.id)
		_, a, _, err := s.owner(tx, c.device.id, &e)
		if err != nil {
			return err
		}
		a.name = name
		out = a.person()
		if _, err := tx.Exec(setAccount, a.name, keepRoles(a.roles), a.state, a.id); err != nil {
			return err
		}
		return s.record(tx, e)
	})
	return out, s.answer(ctx, err)
}

// confirmPassword verifies the password of a signed-in user, and limits the attempts.
func confirmPassword(ctx context.Context, s *Service, c *caller, typed string, e entry) error {
	proved, err := s.methods[passwordMethod].prove(ctx, c.account.id, typed, true)
	if errors.Is(err, password.ErrBusy) {
		return busy()
	} else if err != nil {
		return s.answer(ctx, err)
	}
	wrong := problem.Coded(http.StatusForbidden, wire.CodePassword, "the current password is wrong", "")
	switch allowed, err := s.lockouts.record(ctx, "change "+c.account.id, proved); {
	case err != nil:
		return s.answer(ctx, err)
	case !allowed:
		return s.answer(ctx, refuse(e, CauseLocked, wrong))
	case !proved:
		return s.answer(ctx, refuse(e, CausePassword, wrong))
	}
	return nil
}

// changePassword is for who knows the one that he has. His other devices are signed out.
func (s *Service) changePassword(ctx context.Context, c *caller, has, wants string) error {
	e := c.entry("password.change", c.account.organisation, c.account.id)
	if err := confirmPassword(ctx, s, c, has, e); err != nil {
		return err
	}
	hash, err := s.choose(ctx, s.passwords.familiar, wants, c.account.email, c.account.name)
	if err != nil {
		return err
	}
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		if _, _, _, err := s.owner(tx, c.device.id, &e); err != nil {
			return err
		}
		if _, err := tx.Exec(putPassword, c.account.id, hash, store.Micros(s.cfg.Now())); err != nil {
			return err
		}
		if err := s.signOutAll(tx, c.account.id, c.device.id); err != nil {
			return err
		}
		return s.record(tx, e)
	}))
}

// devices returns where an account is signed in.
func (s *Service) devices(ctx context.Context, c *caller, account string) ([]wire.Device, error) {
	var out []wire.Device
	err := s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		if account != c.account.id {
			if _, err := s.target(tx, c, account); err != nil {
				return err
			}
		}
		open, err := store.All(tx, openDevices, []any{account}, scanDevice)
		out = make([]wire.Device, len(open))
		for i, d := range open {
			out[i] = wire.Device{ID: d.id, Name: d.name, Created: store.Time(d.created), Seen: store.Time(d.seen), Current: d.id == c.device.id}
		}
		return err
	})
	return out, s.answer(ctx, err)
}

// signOutOf signs an account out of a device, or of all but one when none is named.
func (s *Service) signOutOf(ctx context.Context, c *caller, account, device, but string) error {
	return s.answer(ctx, s.update(ctx, func(tx *store.Tx) error {
		e := c.entry("session.close", c.account.organisation, device)
		if !c.operator { // he may have been shut out meanwhile
			if _, _, _, err := s.owner(tx, c.device.id, &e); err != nil {
				return err
			}
		}
		if account != c.account.id {
			a, err := s.target(tx, c, account)
			if err != nil {
				return err
			}
			e.Organisation = a.organisation
			if err := s.still(tx, c, policy.ShutOut); err != nil {
				return err
			}
			if err := s.mayShutOut(c, a, e); err != nil {
				return err
			}
		}
		if device == "" {
			e.Event, e.Object = "session.close.all", account
			if err := s.signOutAll(tx, account, but); err != nil {
				return err
			}
			return s.record(tx, e)
		}
		d, err := deviceOf(tx, device)
		if errors.Is(err, store.ErrNone) || err == nil && (d.account != account || d.closed != 0) {
			return notThere("device")
		} else if err != nil {
			return err
		}
		if err := s.signOut(tx, d); err != nil {
			return err
		}
		if _, err := tx.Exec(dropApproval, account, d.proof); err != nil { // or the integration would sign in again
			return err
		}
		return s.record(tx, e)
	}))
}
