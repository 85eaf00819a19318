package identity

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/internal/store"
)

var (
	countAccountsIfExists = Domain.Query(`SELECT count(*) FROM id_account WHERE EXISTS (SELECT 1 FROM id_organisation WHERE domain = ?)`)
	dropOrganisationCodes = Domain.Query(`DELETE FROM id_code WHERE organisation = ?`)
	dropAllProviders      = Domain.Query(`DELETE FROM id_provider WHERE organisation = ?`)
	dropOrganisation      = Domain.Query(`DELETE FROM id_organisation WHERE domain = ?`)
)

// CountAccounts returns the number of accounts, in all organisations, that depend on the name of a
// service. It is 0 if the database has never served that name.
func CountAccounts(ctx context.Context, s *store.Store, name string) (n int, err error) {
	err = s.View(ctx, func(tx *store.Tx) error { return tx.One(countAccountsIfExists, []any{name}, &n) })
	return n, err
}

// ReleaseName deletes the organisation of a service that is getting another name, so that its claim
// code and invitations create no account. It fails if any account exists. The audit log is kept.
func ReleaseName(ctx context.Context, s *store.Store, name string) error {
	return s.Update(ctx, func(tx *store.Tx) error {
		var accounts int
		if err := tx.One(countAccountsIfExists, []any{name}, &accounts); err != nil {
			return err
		}
		if accounts > 0 {
			return errors.New("identity: " + name + " has accounts")
		}
		for _, query := range []store.Query{dropOrganisationCodes, dropAllProviders, dropMail, dropOrganisation} {
			if _, err := tx.Exec(query, name); err != nil {
				return err
			}
		}
		return nil
	})
}
