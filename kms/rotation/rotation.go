// Package rotation replaces the master keys of a KMS on a schedule: the root key and the
// key-encryption keys (docs/operate/kms.md#rotating-keys).
//
// Guarantees:
//   - The new keys, the audit record and the start of the next period are one transaction, so a
//     period has one rotation however many nodes run or crash. Any node finishes the rewrapping.
//   - Periods are measured in retention time, and one that begins in the future starts again, so a
//     corrected clock causes at most one early rotation or one long period.
//   - The seal is unchanged, and opens earlier and later backups.
package rotation

import (
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/seal"
)

// MaxDays is the longest period.
const MaxDays = 3650

var (
	selectPeriod = keyring.Domain.Query(`SELECT since, pending FROM kr_rotation WHERE org = ?`)
	upsertPeriod = keyring.Domain.Query(`INSERT INTO kr_rotation (org, since, days, pending) VALUES (?, ?, ?, ?)
		ON CONFLICT (org) DO UPDATE SET since = excluded.since, days = excluded.days, pending = excluded.pending`)
	finishPeriod = keyring.Domain.Query(`UPDATE kr_rotation SET pending = FALSE WHERE org = ? AND since = ?`)
)

// Schedule rotates the master keys of one organization.
type Schedule struct {
	decision.Ledger
	Barrier *seal.Barrier
	Days    int // 0: never
}

// RotateIfDue starts a rotation that is due, and finishes one that was interrupted. It does nothing
// while the KMS is sealed. The first call starts the first period.
func (s Schedule) RotateIfDue(ctx context.Context, systemTime time.Time) error {
	if sealed, _ := s.Barrier.Sealed(); sealed {
		return nil
	}
	var since int64
	var pending bool
	err := s.Update(ctx, func(tx *store.Tx) (e audit.Entry, err error) {
		now, err := tx.RetentionTime(systemTime)
		if err != nil {
			return e, err
		}
		since, pending = store.Micros(now), false
		if err := tx.One(selectPeriod, []any{s.Host}, &since, &pending); err != nil && !errors.Is(err, store.ErrNone) {
			return e, err
		}
		switch age, period := now.Sub(store.Time(since)), time.Duration(s.Days)*24*time.Hour; {
		case period == 0:
		case age < -period:
			// The period began under a clock that was far ahead, or this clock is far behind. It starts
			// again only if the shared retention clock agrees.
			shared, err := tx.ReadRetention()
			if err != nil {
				return e, err
			}
			if shared.Time.Sub(now).Abs() < time.Hour && shared.Jump.IsZero() {
				since = store.Micros(now)
			}
		case age >= period:
			since, pending = store.Micros(now), true
			e = audit.Entry{Event: "root.rotate", Outcome: audit.Done, Reason: "scheduled, with the key-encryption keys"}
			if err := s.createKeys(tx); err != nil {
				return e, err
			}
		}
		_, err = tx.Exec(upsertPeriod, s.Host, since, s.Days, pending)
		return e, err
	})
	if err != nil || !pending {
		return err
	}
	if err := s.Keyring.Resume(ctx); err != nil {
		return err
	}
	return s.Store.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(finishPeriod, s.Host, since)
		return err
	})
}

// createKeys creates the root key first, so that the old one never wraps a new KEK.
func (s Schedule) createKeys(tx *store.Tx) error {
	insertRoot, err := s.Barrier.PrepareRoot()
	if err != nil {
		return err
	}
	if err := insertRoot(tx); err != nil {
		return err
	}
	if err := s.Barrier.NewKEK(tx, s.Host); err != nil {
		return err
	}
	return s.Barrier.NewKEK(tx, "")
}
