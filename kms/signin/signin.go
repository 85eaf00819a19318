// Package signin withholds keys from sign-ins that an administrator could have made, until an officer
// or another device of the account confirms them (docs/operate/kms.md#confirming-sign-ins).
//
// Pass the result of [New] to kms.New and ops.New.
//
// Guarantees:
//   - Nothing awaits confirmation in an organization without officers.
//   - A confirmation is audited in its transaction, and takes effect on all nodes at once.
//   - A change that concerns many accounts takes two independent officers, or the single
//     administrator.
package signin

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

const (
	// A sign-in that is dropped from the waiting list returns with its next request.
	waitingRetention     = 24 * time.Hour
	maxWaitingPerAccount = 20
	maxListed            = 200

	maxAdmitted  = 20_000
	checkTimeout = 10 * time.Second
)

var (
	selectOfficersSince = keyring.Domain.Query(`SELECT coalesce(min(at), 0) FROM kr_officer WHERE org = ?`)
	countConfirmed      = keyring.Domain.Query(`SELECT count(*) FROM kr_confirmation WHERE org = ? AND code = ? AND confirmed`)

	selectWaiting = keyring.Domain.Query(`SELECT account, device, basis, at FROM kr_sign_in WHERE org = ? AND code = ?`)
	listWaiting   = keyring.Domain.Query(`SELECT account, device, basis, at FROM kr_sign_in WHERE org = ? AND ? IN ('', account) AND at > ? ORDER BY at DESC`)
	insertWaiting = keyring.Domain.Query(`INSERT INTO kr_sign_in (org, code, account, device, basis, at) VALUES (?, ?, ?, ?, ?, ?) ON CONFLICT (org, code) DO NOTHING`)
	trimWaiting   = keyring.Domain.Query(`DELETE FROM kr_sign_in WHERE org = ? AND (at <= ? OR account = ?
		AND code NOT IN (SELECT code FROM kr_sign_in WHERE org = ? AND account = ? ORDER BY at DESC LIMIT ?))`)
)

// Config holds the dependencies of a Service. Sink may be nil.
type Config struct {
	Host    string
	Keyring *keyring.Keyring
	Store   *store.Store
	Sink    *audit.Sink
	Log     *slog.Logger
}

// Service implements kms.SignIns and ops.SignIns. It is safe for concurrent use.
type Service struct {
	cfg    Config
	ledger decision.Ledger

	mu sync.Mutex
	// admitted holds the bases that need no further confirmation. That never changes back, so their
	// requests need no query, and continue while the database is unavailable.
	admitted map[string]bool
}

// New returns a Service.
func New(cfg Config) *Service {
	ledger := decision.Ledger{Host: cfg.Host, Keyring: cfg.Keyring, Store: cfg.Store, Sink: cfg.Sink}
	return &Service{cfg: cfg, ledger: ledger, admitted: map[string]bool{}}
}

// CheckSignIn implements kms.SignIns.
func (s *Service) CheckSignIn(ctx context.Context, caller wire.Caller, basis string) error {
	status, err := s.readStatus(ctx, caller, basis)
	if err != nil || status.Code == "" {
		return s.describeError(err)
	}
	return wire.Refuse(wire.StatusUnconfirmed, "an officer or another device of the account must confirm this sign-in with the code "+status.Code)
}

// readStatus also puts an unconfirmed sign-in on the waiting list.
func (s *Service) readStatus(ctx context.Context, caller wire.Caller, basis string) (out confirmation.Status, err error) {
	s.mu.Lock()
	admitted := s.admitted[basis]
	s.mu.Unlock()
	if admitted || basis == "" {
		return out, nil
	}
	b, err := confirmation.Decode(basis)
	if err != nil || b.Code == "" {
		return out, wire.Refuse(wire.StatusUnauthorized, "not authenticated")
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var listed []waitingRow
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) (err error) {
		if out.Cause, err = s.findUnconfirmed(tx, b); err == nil && out.Cause != "" {
			listed, err = store.All(tx, selectWaiting, []any{s.cfg.Host, b.Code}, scanWaiting)
		}
		return err
	})
	switch {
	case err != nil:
		return out, err
	case out.Cause == "":
		s.rememberAdmitted(basis)
		return out, nil
	case len(listed) == 0 || time.Since(listed[0].Since) >= waitingRetention:
		err = s.addWaiting(ctx, caller, b, out.Cause)
	}
	out.Code, out.Address = confirmation.FormatCode(b.Code), b.Address
	return out, err
}

func (s *Service) rememberAdmitted(basis string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.admitted) >= maxAdmitted {
		clear(s.admitted)
	}
	s.admitted[basis] = true
}

func (s *Service) findUnconfirmed(tx *store.Tx, b confirmation.Basis) (cause string, err error) {
	var officersSince int64
	if err := tx.One(selectOfficersSince, []any{s.cfg.Host}, &officersSince); err != nil || officersSince == 0 {
		return "", err
	}
	cause = b.FindUnconfirmed(store.Time(officersSince), func(code string) bool {
		var n int
		if err == nil {
			err = tx.One(countConfirmed, []any{s.cfg.Host, code}, &n)
		}
		return n > 0
	})
	return cause, err
}

func (s *Service) addWaiting(ctx context.Context, caller wire.Caller, b confirmation.Basis, cause string) error {
	org, now := s.cfg.Host, time.Now()
	return s.ledger.Update(ctx, func(tx *store.Tx) (audit.Entry, error) {
		_, err := tx.Exec(trimWaiting, org, store.Micros(now.Add(-waitingRetention)), caller.User, org, caller.User, maxWaitingPerAccount-1)
		if err == nil {
			_, err = tx.Exec(insertWaiting, org, b.Code, caller.User, caller.Device, b.Encode(), store.Micros(now))
		}
		return audit.Entry{Event: "signin.wait", Outcome: audit.Refused, Actor: caller.User + "@" + org, Client: caller.Device, Reason: cause}, err
	})
}

func (s *Service) describeError(err error) error {
	if _, refusal := errors.AsType[*wire.Error](err); err == nil || refusal {
		return err
	}
	s.cfg.Log.Warn("failed to check a sign-in", "err", err)
	return wire.Refuse(wire.StatusUnavailable, "the KMS is sealed or its database is unavailable; try again")
}

type waitingRow struct {
	ops.WaitingSignIn
	basis confirmation.Basis
}

func scanWaiting(row store.Row) (w waitingRow, err error) {
	var basis string
	var at int64
	if err = row.Scan(&w.Account, &w.Device, &basis, &at); err == nil {
		w.basis, err = confirmation.Decode(basis)
	}
	w.Address, w.Since = w.basis.Address, store.Time(at)
	return w, err
}

// ListWaiting implements ops.SignIns.
func (s *Service) ListWaiting(ctx context.Context) ([]ops.WaitingSignIn, error) {
	return s.listWaitingOf(ctx, "")
}

// listWaitingOf lists the sign-ins of an account, or of all if it is empty.
func (s *Service) listWaitingOf(ctx context.Context, account string) (out []ops.WaitingSignIn, err error) {
	err = s.cfg.Store.View(ctx, func(tx *store.Tx) error {
		out = []ops.WaitingSignIn{}
		rows, err := store.All(tx, listWaiting, []any{s.cfg.Host, account, store.Micros(time.Now().Add(-waitingRetention))}, scanWaiting)
		for i := 0; i < len(rows) && len(out) < maxListed && err == nil; i++ {
			if rows[i].Cause, err = s.findUnconfirmed(tx, rows[i].basis); rows[i].Cause != "" {
				out = append(out, rows[i].WaitingSignIn)
			}
		}
		return err
	})
	return out, err
}
