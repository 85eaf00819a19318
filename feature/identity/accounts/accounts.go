// Package accounts manages organisations and their accounts, with passwords, invitations and reset
// codes (id_organisation, id_mail, id_account, id_password, id_code, id_removed_account).
package accounts

import (
	"slices"

	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/devices"
	"github.com/sotto-edge/sotto/feature/identity/issuance"
	"github.com/sotto-edge/sotto/feature/identity/status"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	addAccount        = core.Domain.Query(`INSERT INTO id_account (` + core.AccountColumns + `, seen) VALUES (?, ?, ?, ?, ?, ?, ?, 0, ?)`)
	setAccount        = core.Domain.Query(`UPDATE id_account SET name = ?, roles = ?, state = ? WHERE id = ?`)
	setAccountEmail   = core.Domain.Query(`UPDATE id_account SET email = ? WHERE id = ?`)
	setState          = core.Domain.Query(`UPDATE id_account SET state = ?, seen = ? WHERE id = ?`)
	dropAccount       = core.Domain.Query(`DELETE FROM id_account WHERE id = ?`)
	activeAdmins      = core.Domain.Query(`SELECT count(*) FROM id_account WHERE organisation = ? AND state = 'active' AND roles LIKE '% admin %'`)
	selectLocalAdmins = core.Domain.Query(`SELECT a.id FROM id_password p JOIN id_account a ON a.id = p.account
		WHERE p.hash <> '' AND a.organisation = ? AND a.state = 'active' AND a.roles LIKE '% admin %' LIMIT 2`)
)

// Insert stores a new account, whose period of inactivity begins at its creation.
func Insert(tx *store.Tx, a core.Account) error {
	_, err := tx.Exec(addAccount, a.ID, a.Organisation, a.Email, a.Name, encodeRoles(a.Roles), a.State, a.Created, a.Created)
	return err
}

// Update stores the name, roles and state of an account.
func Update(tx *store.Tx, a core.Account) error {
	if err := status.SaveBaseline(tx, a.ID); err != nil {
		return err
	}
	_, err := tx.Exec(setAccount, a.Name, encodeRoles(a.Roles), a.State, a.ID)
	return err
}

// UpdateEmail stores the address of an account.
func UpdateEmail(tx *store.Tx, a core.Account) error {
	_, err := tx.Exec(setAccountEmail, a.Email, a.ID)
	return err
}

// UpdateState stores the state of an account, and restarts its period of inactivity.
func UpdateState(tx *store.Tx, account, state string, now int64) error {
	_, err := tx.Exec(setState, state, now, account)
	return err
}

// Delete deletes an account with its devices and password. Sign the devices out first, and call
// Sessions.AnnounceAccount afterwards.
func Delete(tx *store.Tx, account string) error {
	for _, step := range []func(*store.Tx, string) error{status.SaveBaseline, RetainName, issuance.DeleteCodesFor, devices.DeleteOfAccount} {
		if err := step(tx, account); err != nil {
			return err
		}
	}
	if _, err := tx.Exec(dropPassword, account); err != nil {
		return err
	}
	_, err := tx.Exec(dropAccount, account)
	return err
}

// IsLastAdmin reports whether an active account is the only active administrator of its organisation.
func IsLastAdmin(tx *store.Tx, a core.Account) (bool, error) {
	if !slices.Contains(a.Roles, policy.Admin) {
		return false, nil
	}
	var admins int64
	err := tx.One(activeAdmins, []any{a.Organisation}, &admins)
	return err == nil && admins < 2, err
}

// ListLocalAdmins returns the IDs of up to two active administrators that have a password.
func ListLocalAdmins(tx *store.Tx, organisation string) ([]string, error) {
	return store.All(tx, selectLocalAdmins, []any{organisation}, core.ScanText)
}

// encodeRoles returns roles as they are stored: between spaces, so that LIKE can match one.
func encodeRoles(r policy.Roles) string { return " " + r.String() + " " }

// OutranksAdmin reports whether an account has a role that administrators cannot grant. They
// configure directories, and so must not gain such an account through one.
func OutranksAdmin(a core.Account) bool {
	return policy.Roles{policy.Admin}.MayGive(a.Roles, nil) != ""
}
