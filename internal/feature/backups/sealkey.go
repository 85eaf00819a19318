package backups

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/atomicfile"
	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/store"
	"github.com/sotto-edge/sotto/kms/seal"
)

const maxSealKeyBytes = 4 << 10

// readSealKey returns the text of a seal key file, without the byte order mark and the white space
// that an editor or a password manager may have added.
func readSealKey(name string) ([]byte, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	text, err := io.ReadAll(io.LimitReader(file, maxSealKeyBytes))
	return append(bytes.TrimSpace(bytes.TrimPrefix(text, []byte("\ufeff"))), '\n'), err
}

// checkSealKey unseals a temporary copy of a KMS backup, which it makes in dir.
func checkSealKey(ctx context.Context, staged *backup.Opened, domains []*store.Domain, key []byte, dir string) (err error) {
	wrapper, err := seal.ParseKeyFile(key)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, wrapper.Close()) }()
	if dir, err = os.MkdirTemp(dir, ".sotto-seal-check-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	cfg := store.Config{Database: filepath.Join(dir, "kms.db"), Domains: domains}
	if err := staged.Load(ctx, cfg); err != nil {
		return err
	}
	db, err := store.Open(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	barrier := seal.New(time.Now)
	if err := barrier.Unseal(ctx, db, wrapper); err != nil {
		return err
	}
	return barrier.Seal()
}

// holdsOtherSealKey reports whether a file exists and is not known to hold the key.
func holdsOtherSealKey(file string, key []byte) bool {
	current, err := readSealKey(file)
	defer clear(current)
	return !errors.Is(err, fs.ErrNotExist) && !bytes.Equal(current, key)
}

// installSealKey writes the key as the owner of its directory. A different key is renamed and never
// overwritten, because other backups may need it.
func installSealKey(file string, key []byte) error {
	dir := filepath.Dir(file)
	if err := atomicfile.Folder(dir); err != nil {
		return err
	}
	return supervisor.AsOwner(dir, func() error {
		if holdsOtherSealKey(file, key) {
			if err := os.Rename(file, file+".replaced-"+time.Now().UTC().Format("20060102T150405.000Z")); err != nil {
				return err
			}
		}
		return atomicfile.Put(file, key, 0o400)
	})
}
