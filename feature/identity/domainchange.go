package identity

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/feature/identity/accounts"
	"github.com/sotto-edge/sotto/feature/identity/providers"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// CountAccounts returns the number of accounts, in all organisations, that depend on the name of a
// service. It is 0 if the database has never served that name.
func CountAccounts(ctx context.Context, s *store.Store, name string) (n int, err error) {
	err = s.View(ctx, func(tx *store.Tx) (err error) {
		n, err = accounts.CountIfServed(tx, name)
		return err
	})
	return n, err
}

// ReleaseName deletes the organisation of a service that is getting another name, so that its claim
// code and invitations create no account. It fails if any account exists. The audit log is kept.
func ReleaseName(ctx context.Context, s *store.Store, name string) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		if n, err := accounts.CountIfServed(tx, name); err != nil {
			return err
		} else if n > 0 {
			return errors.New("identity: " + name + " has accounts")
		}
		if err := providers.DeleteOfOrganisation(tx, name); err != nil {
			return err
		}
		return accounts.DeleteOrganisation(tx, name)
	})
}
