package library

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/catalog"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// ownerFile has the ID of a part's first owner. It outlives a restore of the database from before the
// recording, which would otherwise open to host tokens. An owner in the catalog takes precedence.
const ownerFile = "owner.txt"

func readOwner(dir string) string {
	text, _ := os.ReadFile(filepath.Join(dir, ownerFile)) // a recording without an owner has none
	return strings.TrimSpace(string(text))
}

func (l *Library) isUnregistered(ctx context.Context, part string) bool {
	return errors.Is(l.view(ctx, func(tx *store.Tx) error {
		_, err := catalog.GetDirectory(tx, part)
		return err
	}), admin.ErrNotFound)
}

// saveOwner copies the owner of a registered part to its directory, unless that names one.
func (l *Library) saveOwner(ctx context.Context, part string) error {
	dir := l.storage.locate(part)
	if hasFile(dir, ownerFile) {
		return nil
	}
	var d catalog.Directory
	err := l.view(ctx, func(tx *store.Tx) (err error) {
		d, err = catalog.GetDirectory(tx, part)
		return err
	})
	if err != nil || d.Owner == "" {
		return err
	}
	return atomicfile.Put(filepath.Join(dir, ownerFile), []byte(d.Owner+"\n"), 0o600)
}
