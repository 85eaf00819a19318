package accounts

import (
	"context"
	"errors"
	"net/http"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/optional"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var getDirectorySettings = core.Domain.Query(`SELECT d.settings FROM id_directory_user u JOIN id_directory d ON d.id = u.directory WHERE u.account = ?`)

// Directories checks passwords with the LDAP directory of an account.
type Directories interface {
	// CheckPassword returns a refusal of the event in e if the directory gives no verdict.
	CheckPassword(ctx context.Context, account, typed string, e core.Entry) (Verdict, error)
}

// Verdict is the result of a password check.
type Verdict struct {
	// Cause is empty if the password is accepted.
	Cause core.Cause
	// Expired says that the password must be changed in the directory.
	Expired bool
	// UseDirectory returns the basis of a sign-in. It is nil unless a directory accepted the password.
	UseDirectory func(*store.Tx) (confirmation.Basis, error)
}

// PasswordSources says which passwords sign in to an account.
type PasswordSources struct {
	Local, Directory bool
	// DirectoryOnly says that the account cannot have a local password. Administrators, officers and
	// operators can, so that an outage of the directory does not lock them out.
	DirectoryOnly bool
}

// ReadPasswordSources returns the passwords of an account, which may be zero.
func ReadPasswordSources(tx *store.Tx, a core.Account) (out PasswordSources, err error) {
	var settings wire.DirectorySettings
	text, err := core.QueryOne(tx, getDirectorySettings, core.ScanText, a.ID)
	if err == nil {
		err = core.DecodeJSON(text, &settings)
	}
	if err != nil && !errors.Is(err, store.ErrNone) {
		return out, err
	}
	out.Directory = settings.LDAP != nil && optional.Get(settings.LDAP.PasswordSignIn)
	out.DirectoryOnly = out.Directory && !a.Roles.May(policy.Settings) && !OutranksAdmin(a)
	stored, err := HasPassword(tx, a.ID)
	out.Local = stored && !out.DirectoryOnly
	return out, err
}

// AcceptsPassword reports whether a local password or a directory's signs in to an account.
func AcceptsPassword(tx *store.Tx, a core.Account) (bool, error) {
	sources, err := ReadPasswordSources(tx, a)
	return sources.Local || sources.Directory, err
}

// checkLocalPassword refuses to set a password that would not sign in.
func checkLocalPassword(tx *store.Tx, a core.Account, e core.Entry) error {
	if sources, err := ReadPasswordSources(tx, a); err != nil || !sources.DirectoryOnly {
		return err
	}
	return core.Refuse(e, "the directory manages the password", problem.Coded(http.StatusConflict, wire.CodePasswordManaged,
		"the organization's directory manages this account's password", "change or reset it in the directory"))
}
