package keyring

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	countSingle  = Domain.Query(`SELECT count(*) FROM kr_single WHERE org = ?`)
	insertSingle = Domain.Query(`INSERT INTO kr_single (org) VALUES (?)`)
	deleteSingle = Domain.Query(`DELETE FROM kr_single WHERE org = ?`)
)

// Errors of single-administrator mode.
var (
	ErrHasOfficers = errors.New("keyring: single-administrator mode can be chosen only with the first officer")
	ErrNotSingle   = errors.New("keyring: two officers are already required")
	ErrLastOfficer = errors.New("keyring: one officer must remain: add a successor first")
)

// Quorum sets how many officers a decision needs. The default is two. No operation lowers it once an
// officer has been appointed.
type Quorum struct{ Keyring *Keyring }

// AppointSingleAdministrator appoints the first officer, and lets any one officer decide alone.
func (q Quorum) AppointSingleAdministrator(ctx context.Context, name, credential string) error {
	k := q.Keyring
	return k.update(ctx, func(tx *store.Tx) error {
		if all, err := listOfficers(tx, k.cfg.Host); err != nil {
			return err
		} else if len(all) > 0 {
			return ErrHasOfficers
		}
		if _, err := tx.Exec(insertSingle, k.cfg.Host); err != nil {
			return err
		}
		if _, err := k.log.Append(tx, k.official("", "quorum.set", "1", "single-administrator mode")); err != nil {
			return err
		}
		return k.insertOfficer(tx, "", Officer{Name: name}, credential)
	})
}

// RequireTwoOfficers ends single-administrator mode permanently, and appoints an officer who is
// independent of all existing ones. Earlier decisions remain in force.
func (q Quorum) RequireTwoOfficers(ctx context.Context, officer, name, credential string) error {
	k := q.Keyring
	return k.update(ctx, func(tx *store.Tx) error {
		if n, err := tx.Exec(deleteSingle, k.cfg.Host); err != nil {
			return err
		} else if n == 0 {
			return ErrNotSingle
		}
		if _, err := k.log.Append(tx, k.official(officer, "quorum.set", "2", "two independent officers")); err != nil {
			return err
		}
		return k.insertOfficer(tx, officer, Officer{Name: name}, credential)
	})
}

func hasSingleAdministrator(tx *store.Tx, organization string) (bool, error) {
	var count int
	err := tx.One(countSingle, []any{organization}, &count)
	return count > 0, err
}
