package signin

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	upsertConfirmation = keyring.Domain.Query(`INSERT INTO kr_confirmation (org, code, actor, confirmed) VALUES (?, ?, ?, ?)
		ON CONFLICT (org, code) DO UPDATE SET actor = excluded.actor, confirmed = excluded.confirmed`)
	// The request of an officer who has since been removed does not count.
	selectRequest = keyring.Domain.Query(`SELECT actor, confirmed FROM kr_confirmation c WHERE org = ? AND code = ?
		AND (confirmed OR EXISTS (SELECT 1 FROM kr_officer o WHERE o.org = c.org AND o.name = c.actor AND o.removed = 0))`)
)

// RunSignInCommand implements kms.SignIns.
func (s *Service) RunSignInCommand(ctx context.Context, caller wire.Caller, basis string, command wire.Command) (string, error) {
	if command.Name == confirmation.CommandConfirmOwn {
		return "{}", s.describeError(s.confirmAsDevice(ctx, caller, basis, command.Input))
	}
	status, err := s.readStatus(ctx, caller, basis)
	if err == nil && status.Code == "" {
		var others []ops.WaitingSignIn
		others, err = s.listWaitingOf(ctx, caller.User)
		status.Waiting = len(others)
	}
	if err != nil {
		return "", s.describeError(err)
	}
	text, err := json.Marshal(status)
	return string(text), err
}

func (s *Service) confirmAsDevice(ctx context.Context, caller wire.Caller, basis, input string) error {
	var in confirmation.Request
	if json.Unmarshal([]byte(input), &in) != nil {
		return wire.Refuse(wire.StatusBadRequest, "bad_request: the input is malformed")
	}
	if err := s.CheckSignIn(ctx, caller, basis); err != nil {
		return err
	}
	return s.confirmSignIn(ctx, caller.User, in.Code, audit.Entry{Actor: caller.User + "@" + s.cfg.Host, Client: caller.Token})
}

// Confirm implements ops.SignIns.
func (s *Service) Confirm(ctx context.Context, officer string, c ops.Confirmation) (out ops.ConfirmationResult, err error) {
	if c.Account == "" {
		out.Confirmed, err = s.confirmChange(ctx, officer, confirmation.NormalizeCode(c.Code))
		return out, err
	}
	err = s.confirmSignIn(ctx, strings.ToLower(c.Account), c.Code, audit.Entry{Actor: officer})
	return ops.ConfirmationResult{Confirmed: err == nil}, err
}

// confirmSignIn confirms the sign-in with a code if it is that of an account, named by ID or address.
func (s *Service) confirmSignIn(ctx context.Context, account, typed string, e audit.Entry) error {
	code := confirmation.NormalizeCode(typed)
	wrongCode := wire.Refuse(wire.StatusNotFound, "wrong_code: no sign-in of this account has this code")
	if !confirmation.IsCode(code) {
		return wrongCode
	}
	e.Event = "signin.confirm"
	err := s.ledger.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		found, err := store.All(tx, selectWaiting, []any{s.cfg.Host, code}, scanWaiting)
		if err != nil || len(found) == 0 || !slices.Contains([]string{found[0].Account, found[0].Address}, account) {
			e.Outcome, e.Reason = audit.Refused, "wrong code"
			return e, err
		}
		w := found[0]
		e.Outcome, e.Object, e.Reason = audit.Done, w.Account+"@"+s.cfg.Host, "device "+w.Device
		cause, err := s.findUnconfirmed(tx, confirmation.Basis{Provider: w.basis.Provider})
		if err == nil && cause == "" && w.basis.Link != "" {
			_, err = tx.Exec(upsertConfirmation, s.cfg.Host, w.basis.Link, e.Actor, true)
		}
		if err == nil {
			_, err = tx.Exec(upsertConfirmation, s.cfg.Host, code, e.Actor, true)
		}
		return e, err
	})
	if err == nil && e.Outcome == audit.Refused {
		return wrongCode
	}
	return err
}

// confirmChange needs no waiting sign-in, so that officers can confirm a provider before it is enabled.
func (s *Service) confirmChange(ctx context.Context, officer, code string) (confirmed bool, err error) {
	if !confirmation.IsSharedCode(code) {
		return false, wire.Refuse(wire.StatusBadRequest, "wrong_code: the code of a provider or a client secret has 15 letters and digits")
	}
	err = s.ledger.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		e := audit.Entry{Event: "signin.change.confirm", Outcome: audit.Done, Actor: officer, Object: confirmation.FormatCode(code)}
		single, err := s.ledger.HasSingleAdministrator(tx)
		if err != nil {
			return e, err
		}
		var requester string
		err = tx.One(selectRequest, []any{s.cfg.Host, code}, &requester, &confirmed)
		switch {
		case errors.Is(err, store.ErrNone) && single:
			confirmed, err = true, nil
		case errors.Is(err, store.ErrNone):
			e.Event, confirmed, err = "signin.change.ask", false, nil
		case err == nil && !confirmed:
			e.Reason, confirmed, err = "asked by "+requester, true, s.ledger.CheckIndependence(tx, requester, officer)
		}
		if err == nil {
			_, err = tx.Exec(upsertConfirmation, s.cfg.Host, code, officer, confirmed)
		}
		return e, err
	})
	return confirmed && err == nil, err
}

// AwaitsConfirmation reports whether sign-ins under a provider's settings get no keys. It changes nothing.
func (s *Service) AwaitsConfirmation(ctx context.Context, basis string) (waiting bool, err error) {
	b, err := confirmation.Decode(basis)
	if err != nil {
		return false, wire.Refuse(wire.StatusBadRequest, "bad_request: the basis is malformed")
	}
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		cause, err := s.findUnconfirmed(tx, confirmation.Basis{Provider: b.Changes})
		waiting = cause != ""
		return err
	})
	return waiting, err
}
