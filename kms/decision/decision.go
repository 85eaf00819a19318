// Package decision stores the audited decisions that the KMS keeps outside the keyring's own tables,
// and applies the rule of two officers to them.
package decision

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
)

var (
	countSingle     = keyring.Domain.Query(`SELECT count(*) FROM kr_single WHERE org = ?`)
	selectAppointer = keyring.Domain.Query(`SELECT added FROM kr_officer WHERE org = ? AND name = ?`)
)

// Ledger is the database and the audit log of one organization. Sink may be nil.
type Ledger struct {
	Host    string
	Keyring *keyring.Keyring
	Store   *store.Store
	Sink    *audit.Sink
}

// Update runs a change and appends its audit entry, if that has an event, in one transaction.
func (l Ledger) Update(ctx context.Context, change func(*store.Tx) (audit.Entry, error)) error {
	err := l.Store.Update(ctx, func(tx *store.Tx) error {
		e, err := change(tx)
		if e.Org = l.Host; err == nil && e.Event != "" {
			_, err = l.Keyring.Audit().Append(tx, e)
		}
		return err
	})
	if err == nil && l.Sink != nil {
		l.Sink.Wake()
	}
	return err
}

// HasSingleAdministrator reports whether one officer decides alone.
func (l Ledger) HasSingleAdministrator(tx *store.Tx) (bool, error) {
	var count int
	err := tx.One(countSingle, []any{l.Host}, &count)
	return count > 0, err
}

// CheckIndependence refuses two officers whose appointments lead back to the same one.
func (l Ledger) CheckIndependence(tx *store.Tx, a, b string) error {
	for _, name := range []*string{&a, &b} {
		for appointer := *name; appointer != ""; {
			*name = appointer
			if err := tx.One(selectAppointer, []any{l.Host, *name}, &appointer); err != nil {
				return err
			}
		}
	}
	if a == b {
		return keyring.ErrSame
	}
	return nil
}

// RecordRefusal audits an operation that the rules for officers have refused with cause, and ignores
// other causes. It returns cause, joined with any failure to record it.
func RecordRefusal(ctx context.Context, k *keyring.Keyring, actor, operation string, cause error) error {
	if !slices.ContainsFunc([]error{
		keyring.ErrOfficer, keyring.ErrSame, keyring.ErrKey, keyring.ErrStay, keyring.ErrLastOfficer, keyring.ErrAlone, keyring.ErrHasOfficers,
	}, func(refusal error) bool { return errors.Is(cause, refusal) }) {
		return cause
	}
	ctx = context.WithoutCancel(ctx) // disconnecting must not suppress the record
	state, err := k.State(ctx)
	if err == nil {
		err = k.Record(ctx, audit.Entry{
			Org: state.Domain, Event: "officer.decide", Outcome: audit.Refused, Actor: actor, Object: operation,
			Reason: strings.TrimPrefix(cause.Error(), "keyring: "),
		})
	}
	if err != nil {
		return errors.Join(cause, fmt.Errorf("audit the refusal: %w", err))
	}
	return cause
}
