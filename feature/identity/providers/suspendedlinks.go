package providers

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const suspendedColumns = `organisation, issuer, subject, claim, account, created`

var (
	suspendLinks       = core.Domain.Query(`INSERT INTO id_suspended_link (` + suspendedColumns + `) SELECT ` + suspendedColumns + ` FROM id_link WHERE account = ?`)
	restoreLinks       = core.Domain.Query(`INSERT INTO id_link (` + suspendedColumns + `) SELECT ` + suspendedColumns + ` FROM id_suspended_link WHERE account = ? ON CONFLICT DO NOTHING`)
	dropSuspendedLinks = core.Domain.Query(`DELETE FROM id_suspended_link WHERE account = ?`)
)

// SuspendLinks removes the links of an account, so that other accounts can have their subjects.
func SuspendLinks(tx *store.Tx, account string) error {
	return executeForAccount(tx, account, dropSuspendedLinks, suspendLinks, dropAccountLinks)
}

// RestoreLinks undoes SuspendLinks, except for subjects that have been linked since.
func RestoreLinks(tx *store.Tx, account string) error {
	return executeForAccount(tx, account, restoreLinks, dropSuspendedLinks)
}

func executeForAccount(tx *store.Tx, account string, statements ...store.Query) error {
	for _, statement := range statements {
		if _, err := tx.Exec(statement, account); err != nil {
			return err
		}
	}
	return nil
}
