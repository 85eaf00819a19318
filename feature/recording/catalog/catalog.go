// Package catalog keeps the database tables of stored recordings: where their directories are, and
// who may play their videos. Its functions run in the caller's transaction.
//
// A recording is identified by its first part. One that has a file key also has an [Entry].
//
// Guarantees:
//   - The title and the key of an entry are stored only as ciphertext.
//   - An account that has no access to an entry cannot tell it from a missing one.
//   - A directory that appears after its recording was deleted is deleted too.
package catalog

import (
	"embed"
	"errors"
	"fmt"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain has the tables and queries of the catalog.
var Domain = store.NewDomain("recordings", migrations)

func scanValue[T any](row store.Row) (v T, err error) {
	err = row.Scan(&v)
	return v, err
}

func newRefusal(format string, args ...any) error {
	return fmt.Errorf("%w: %s", admin.ErrRefused, fmt.Sprintf(format, args...))
}

// requireRow converts the result of a statement that changed no row to admin.ErrNotFound.
func requireRow(changed int64, err error) error {
	if err == nil && changed == 0 {
		return admin.ErrNotFound
	}
	return err
}

func first[T any](rows []T, err error) (row T, _ error) {
	if len(rows) == 0 || err != nil {
		return row, requireRow(0, err)
	}
	return rows[0], nil
}

// ignoreMissing returns nil for admin.ErrNotFound.
func ignoreMissing(err error) error {
	if errors.Is(err, admin.ErrNotFound) {
		return nil
	}
	return err
}
