package accounts

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// A directory's user needs no link yet, because the first single sign-on creates it.
var selectProviderSignIn = core.Domain.Query(`SELECT EXISTS (SELECT 1 FROM id_link WHERE account = ?)
	OR EXISTS (SELECT 1 FROM id_directory_user u JOIN id_directory d ON d.id = u.directory WHERE u.account = ? AND d.sso_provider <> '')`)

// HasExternalSignIn reports whether a directory's password or an identity provider signs in to an
// account. This service can void neither.
func HasExternalSignIn(tx *store.Tx, a core.Account) (bool, error) {
	sources, err := ReadPasswordSources(tx, a)
	if err != nil || sources.Directory {
		return sources.Directory, err
	}
	var hasProvider bool
	err = tx.One(selectProviderSignIn, []any{a.ID, a.ID}, &hasProvider)
	return hasProvider, err
}
