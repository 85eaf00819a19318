package provenance

import (
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// anyKey is the claimant after a reset of second factors, in which no device takes part.
const anyKey = "*"

var (
	selectPassword = core.Domain.Query(`SELECT basis, claimant, changed FROM id_password WHERE account = ?`)
	updatePassword = core.Domain.Query(`UPDATE id_password SET basis = ?, claimant = ? WHERE account = ?`)
	clearClaimant  = core.Domain.Query(`UPDATE id_password SET claimant = '' WHERE account = ? AND claimant = ?`)
	selectFactor   = core.Domain.Query(`SELECT basis FROM id_factor WHERE id = ?`)
	updateFactor   = core.Domain.Query(`UPDATE id_factor SET basis = ? WHERE id = ?`)
)

// ErrPasswordReplaced means that a password was replaced while it was being verified.
var ErrPasswordReplaced = errors.New("provenance: the password was replaced")

// Password is the state of an account's password. It is zero if there is none.
type Password struct {
	basis     confirmation.Basis
	claimant  string
	changedAt int64
}

// ReadPassword returns the state to pass to UsePassword. Call it before verifying the password.
func ReadPassword(tx *store.Tx, account string) (p Password, err error) {
	var text string
	if err := tx.One(selectPassword, []any{account}, &text, &p.claimant, &p.changedAt); err != nil && !errors.Is(err, store.ErrNone) {
		return p, err
	}
	p.basis, err = confirmation.Decode(text)
	return p, err
}

// UsePassword returns the basis of a sign-in with a verified password.
func UsePassword(tx *store.Tx, account, thumbprint string, verified Password) (none confirmation.Basis, err error) {
	p, err := ReadPassword(tx, account)
	if err != nil {
		return none, err
	}
	if p.changedAt != verified.changedAt { // or the old password would get the basis of the new one
		return none, ErrPasswordReplaced
	}
	switch first, err := recordSignIn(tx, account); {
	case err != nil:
		return none, err
	case first:
		return none, writeBasis(tx, updatePassword, none, "", account)
	case p.claimant == anyKey || p.claimant == thumbprint:
		return p.basis, writeBasis(tx, updatePassword, p.basis, thumbprint, account)
	}
	p.basis.Code = confirmation.NewCode()
	return p.basis, nil
}

// RecordPasswordReset marks a password that a device key has set with a reset code. Confirming the
// next sign-in of that key confirms the password. Confirming another sign-in does not, because an
// administrator may have chosen the password and passed it on.
func RecordPasswordReset(tx *store.Tx, account, thumbprint string, now time.Time) error {
	b := confirmation.Basis{Code: confirmation.NewCode()}
	b.Changes = append(b.Changes, confirmation.NewChange(confirmation.PasswordReset, now, b.Code))
	return writeBasis(tx, updatePassword, b, thumbprint, account)
}

// RecordPasswordChange gives a password the basis of the device that has set it.
func RecordPasswordChange(tx *store.Tx, d core.Device) error {
	b, err := ReadDevice(tx, d)
	if err != nil {
		return err
	}
	return writeBasis(tx, updatePassword, confirmation.Basis{Changes: b.Derive()}, "", d.Account)
}

// RecordFactorReset marks the password and the links of an account, which now suffice to sign in.
func RecordFactorReset(tx *store.Tx, account string, now time.Time) error {
	p, err := ReadPassword(tx, account)
	if err != nil {
		return err
	}
	if p.claimant == "" {
		p.basis.Code, p.claimant = confirmation.NewCode(), anyKey
	}
	// Deriving under a code that no sign-in has bounds the list without confirming anything.
	earlier := confirmation.Basis{Code: confirmation.NewCode(), Changes: p.basis.Changes}.Derive()
	p.basis.Changes = append(earlier, confirmation.NewChange(confirmation.FactorReset, now, p.basis.Code))
	if _, err := tx.Exec(deleteLinks, account); err != nil {
		return err
	}
	return writeBasis(tx, updatePassword, p.basis, p.claimant, account)
}

// RecordFactor gives a factor the basis of the sign-in that has enrolled it.
func RecordFactor(tx *store.Tx, factor string, signIn confirmation.Basis) error {
	return writeBasis(tx, updateFactor, confirmation.Basis{Changes: signIn.Derive()}, factor)
}

// UsePasskey returns the basis of a sign-in with a passkey alone.
func UsePasskey(tx *store.Tx, factor string) (confirmation.Basis, error) {
	b, err := readBasis(tx, selectFactor, factor)
	b.Code = confirmation.NewCode()
	return b, err
}
