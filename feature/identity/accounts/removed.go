package accounts

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ReleasedMailSuffix follows the ID in the address of an account that a directory has deleted, once
// another account has its real address.
const ReleasedMailSuffix = "@removed.invalid"

var (
	putRemovedName = core.Domain.Query(`INSERT INTO id_removed_account (id, organisation, email, name) SELECT id, organisation, email, name FROM id_account WHERE id = ?
		ON CONFLICT (id) DO UPDATE SET name = excluded.name, email = CASE WHEN excluded.email LIKE '%` + ReleasedMailSuffix + `' THEN id_removed_account.email ELSE excluded.email END`)
	dropRemovedName = core.Domain.Query(`DELETE FROM id_removed_account WHERE id = ?`)
)

// RetainName keeps the name and address of an account for officers and administrators. This service cannot
// know whether a legal hold needs them, because holds are the appliance's.
func RetainName(tx *store.Tx, account string) error {
	_, err := tx.Exec(putRemovedName, account)
	return err
}

// EraseName undoes RetainName.
func EraseName(tx *store.Tx, account string) error {
	_, err := tx.Exec(dropRemovedName, account)
	return err
}
