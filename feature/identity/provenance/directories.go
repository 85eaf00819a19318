package provenance

import (
	"time"

	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	selectDirectory = core.Domain.Query(`SELECT basis FROM id_directory WHERE id = ?`)
	updateDirectory = core.Domain.Query(`UPDATE id_directory SET basis = ? WHERE id = ?`)
)

// RecordDirectoryChange marks a directory that begins to check passwords, or trusts other servers to.
// To the KMS, such a directory is an identity provider.
func RecordDirectoryChange(tx *store.Tx, directory string, now time.Time) error {
	return writeBasis(tx, updateDirectory, newSharedBasis(confirmation.Provider, now), directory)
}

// ReadDirectoryCode returns the code with which officers confirm a directory's settings, and their
// encoded basis. Both may be empty.
func ReadDirectoryCode(tx *store.Tx, directory string) (code, basis string, err error) {
	b, err := readBasis(tx, selectDirectory, directory)
	return confirmation.FormatCode(b.Code), b.Encode(), err
}

// UseDirectoryPassword returns the basis of a sign-in with the password of a directory's entry.
func UseDirectoryPassword(tx *store.Tx, account, directory, entry string, now time.Time) (confirmation.Basis, error) {
	// The control character keeps the issuer apart from those of providers.
	return UseLink(tx, Link{Account: account, Provider: directory, Issuer: "\x01" + directory, Subject: entry, isDirectory: true}, now)
}
