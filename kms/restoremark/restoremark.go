// Package restoremark tells a KMS that it was restored from a backup, so that clients ask a member
// before they undo the member changes that it has lost (docs/operate/messaging.md#recover-spaces-after-losing-keys).
//
// A restore only creates datadir.KMSRestoreMark, because it must leave the database equal to the backup.
// The KMS calls [Apply] at its next start.
package restoremark

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/keyring"
)

var putRestore = keyring.Domain.Query(`INSERT INTO kr_restore (org, at) VALUES (?, ?) ON CONFLICT (org) DO UPDATE SET at = excluded.at`)

// Apply moves the mark, if there is one, to the database, where every node sees it.
func Apply(ctx context.Context, dir, domain string, database *store.Store) error {
	file := datadir.KMSRestoreMark(dir)
	if _, err := os.Lstat(file); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := database.Update(ctx, func(tx *store.Tx) error { return Record(tx, domain) }); err != nil {
		return err
	}
	return os.Remove(file)
}

// Record marks the database itself.
func Record(tx *store.Tx, domain string) error {
	_, err := tx.Exec(putRestore, domain, store.Micros(time.Now()))
	return err
}
