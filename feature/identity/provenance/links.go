package provenance

import (
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectProvider = core.Domain.Query(`SELECT basis FROM id_provider WHERE id = ?`)
	updateProvider = core.Domain.Query(`UPDATE id_provider SET basis = ? WHERE id = ?`)
	selectLink     = core.Domain.Query(`SELECT basis FROM id_link_basis WHERE account = ? AND issuer = ? AND subject = ?`)
	upsertLink     = core.Domain.Query(`INSERT INTO id_link_basis (basis, account, issuer, subject) VALUES (?, ?, ?, ?)
		ON CONFLICT (account, issuer) DO UPDATE SET subject = excluded.subject, basis = excluded.basis`)
	deleteLink  = core.Domain.Query(`DELETE FROM id_link_basis WHERE account = ? AND issuer = ?`)
	deleteLinks = core.Domain.Query(`DELETE FROM id_link_basis WHERE account = ?`)
)

// Link ties an account to a subject of the identity provider with the ID Provider.
type Link struct {
	Account, Provider, Issuer, Subject string

	isDirectory bool // Provider is the ID of an LDAP directory
}

func (l Link) readProvider(tx *store.Tx) (confirmation.Basis, error) {
	if l.isDirectory {
		return readBasis(tx, selectDirectory, l.Provider)
	}
	return readBasis(tx, selectProvider, l.Provider)
}

func newSharedBasis(cause string, now time.Time) confirmation.Basis {
	code := confirmation.NewSharedCode()
	return confirmation.Basis{Code: code, Changes: []confirmation.Change{confirmation.NewChange(cause, now, code)}}
}

// RecordProviderChange marks a provider that is new, or that accepts assertions which it refused before.
func RecordProviderChange(tx *store.Tx, provider string, now time.Time) error {
	return writeBasis(tx, updateProvider, newSharedBasis(confirmation.Provider, now), provider)
}

// RecordProviderRestriction marks a provider that refuses assertions which it accepted before. A
// confirmation of the earlier settings still holds. The code changes, or an administrator could add a
// certificate, sign in with it, and remove it before the officers inspect the settings.
func RecordProviderRestriction(tx *store.Tx, provider string) error {
	b, err := readBasis(tx, selectProvider, provider)
	if err != nil {
		return err
	}
	b.Code = confirmation.NewSharedCode()
	b.Changes = b.Derive()
	return writeBasis(tx, updateProvider, b, provider)
}

// ReadProviderCode returns the code with which officers confirm a provider's settings, and their
// encoded basis. Both may be empty.
func ReadProviderCode(tx *store.Tx, provider string) (code, basis string, err error) {
	b, err := readBasis(tx, selectProvider, provider)
	return confirmation.FormatCode(b.Code), b.Encode(), err
}

// storeLink stores a link under a new code. The link also depends on the provider's current settings,
// under which its subject was asserted.
func storeLink(tx *store.Tx, l Link, changes []confirmation.Change) (confirmation.Basis, error) {
	provider, err := l.readProvider(tx)
	if err != nil {
		return provider, err
	}
	b := confirmation.Basis{Code: confirmation.NewCode(), Changes: changes, Provider: provider.Changes}
	b = confirmation.Basis{Code: b.Code, Changes: b.Derive()}
	return b, writeBasis(tx, upsertLink, b, l.Account, l.Issuer, l.Subject)
}

// UseLink returns the basis of a single sign-on. A link that is not recorded here was made by an
// administrator or a directory.
func UseLink(tx *store.Tx, l Link, now time.Time) (none confirmation.Basis, err error) {
	first, err := recordSignIn(tx, l.Account)
	if err != nil {
		return none, err
	}
	link, err := readBasis(tx, selectLink, l.Account, l.Issuer, l.Subject)
	if errors.Is(err, store.ErrNone) {
		var changes []confirmation.Change
		if !first {
			changes = append(changes, confirmation.Change{Cause: confirmation.Link, AtMillis: now.UnixMilli()})
		}
		link, err = storeLink(tx, l, changes)
	}
	if err != nil {
		return none, err
	}
	provider, err := l.readProvider(tx)
	return confirmation.Basis{Code: confirmation.NewCode(), Changes: link.Changes, Link: link.Code, Provider: provider.Changes}, err
}

// RecordOwnLink gives a link the basis of the signed-in device that has made it.
func RecordOwnLink(tx *store.Tx, l Link, d core.Device) error {
	b, err := ReadDevice(tx, d)
	if err == nil {
		_, err = storeLink(tx, l, b.Derive())
	}
	return err
}

// MoveLink keeps the basis of a link that is created again, or whose subject or claim changes, and adds
// the provider's current settings to it.
func MoveLink(tx *store.Tx, l Link, newSubject string) error {
	b, err := readBasis(tx, selectLink, l.Account, l.Issuer, l.Subject)
	if errors.Is(err, store.ErrNone) {
		return nil
	}
	if l.Subject = newSubject; err == nil {
		_, err = storeLink(tx, l, b.Changes)
	}
	return err
}

// ForgetLink makes a removed link need confirmation if it is added again.
func ForgetLink(tx *store.Tx, account, issuer string) error {
	_, err := tx.Exec(deleteLink, account, issuer)
	return err
}
