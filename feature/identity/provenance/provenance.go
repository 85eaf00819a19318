// Package provenance records which changes by an administrator each credential and each sign-in
// depends on (id_link_basis, id_first_sign_in, and the column basis of other parts' tables).
//
// A sign-in takes its basis from the credential that it proves, through a Use function, and passes
// it on to the credentials that it creates. [ReadClaim] puts it into KMS tokens. Only the KMS
// decides whether it needs confirmation; see package confirmation.
package provenance

import (
	"errors"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxClaimBytes leaves space for the other claims of a token.
const maxClaimBytes = 800

var (
	selectDevice = core.Domain.Query(`SELECT basis FROM id_device WHERE id = ?`)
	updateDevice = core.Domain.Query(`UPDATE id_device SET basis = ? WHERE id = ?`)
	insertFirst  = core.Domain.Query(`INSERT INTO id_first_sign_in (account, email) SELECT id, email FROM id_account WHERE id = ? ON CONFLICT (account) DO NOTHING`)
	selectFirst  = core.Domain.Query(`SELECT email FROM id_first_sign_in WHERE account = ?`)
)

func readBasis(tx *store.Tx, query store.Query, keys ...any) (confirmation.Basis, error) {
	text, err := core.QueryOne(tx, query, core.ScanText, keys...)
	if err != nil {
		return confirmation.Basis{}, err
	}
	return confirmation.Decode(text)
}

func writeBasis(tx *store.Tx, query store.Query, b confirmation.Basis, keys ...any) error {
	_, err := tx.Exec(query, append([]any{b.Encode()}, keys...)...)
	return err
}

// recordSignIn reports whether an account has never been signed in to. Its first credential needs no
// confirmation, because that is how an account is handed to its user.
func recordSignIn(tx *store.Tx, account string) (first bool, err error) {
	inserted, err := tx.Exec(insertFirst, account)
	return inserted > 0, err
}

// RecordDevice stores the basis of a person's sign-in.
func RecordDevice(tx *store.Tx, d core.Device, b confirmation.Basis) error {
	if _, err := recordSignIn(tx, d.Account); err != nil || b.Encode() == "" {
		return err
	}
	if _, err := tx.Exec(clearClaimant, d.Account, d.Thumbprint); err != nil {
		return err
	}
	return writeBasis(tx, updateDevice, b, d.ID)
}

// ReadDevice returns the basis of the sign-in of a person or a program.
func ReadDevice(tx *store.Tx, d core.Device) (confirmation.Basis, error) {
	switch {
	case d.IsIntegration():
		return readBasis(tx, selectApproval, d.Account, d.Thumbprint)
	case core.IsBot(d.Account):
		return readBasis(tx, selectBotKey, d.Account)
	}
	return readBasis(tx, selectDevice, d.ID)
}

// ReadClaim returns token.Claims.Unconfirmed for a device. It names the account by its address at
// the first sign-in, because an administrator could exchange the current addresses of two accounts.
func ReadClaim(tx *store.Tx, d core.Device) (string, error) {
	b, err := ReadDevice(tx, d)
	if err != nil || b.Encode() == "" {
		return "", err
	}
	if b.Address, err = core.QueryOne(tx, selectFirst, core.ScanText, d.Account); err != nil && !errors.Is(err, store.ErrNone) {
		return "", err
	}
	if b.Address == "" || len(b.Encode()) > maxClaimBytes {
		b.Address = d.Account
	}
	return b.Encode(), nil
}
