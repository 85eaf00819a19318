package servicesecrets

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/systemd"
)

// locateNextCredential returns the credential that holds a new storage key until all files use it.
func locateNextCredential(dir string) systemd.Credential {
	next := secretfile.LocateCredential(dir)
	next.File += ".next"
	return next
}

// locateRetiredMarker returns the empty file that marks a storage key for replacement.
func locateRetiredMarker(dir string) string { return dir + "-storage.retired" }

// RetireKeys makes the next [Machine.Protect] replace the storage key of each service's directory in root.
func RetireKeys(root string) error {
	entries, err := os.ReadDir(root)
	for _, entry := range entries {
		if name, ok := strings.CutSuffix(entry.Name(), "-storage.cred"); ok {
			err = errors.Join(err, atomicfile.Put(locateRetiredMarker(filepath.Join(root, name)), nil, 0o600))
		}
	}
	return err
}

// isKeyRetired reports whether RetireKeys has marked the key, the recovery copy is not for the current
// seal key, or a replacement is unfinished. The former seal key and an image of the disk would otherwise
// reveal every later secret.
func (m Machine) isKeyRetired(dir string, key secretfile.Key) bool {
	if _, err := os.Lstat(locateRetiredMarker(dir)); err == nil {
		return true
	}
	_, err := os.Lstat(locateRecoveryCopy(dir))
	recovered, _ := m.recoverKey(dir)
	return err == nil && recovered != key || locateNextCredential(dir).IsInstalled()
}

// replaceKey encrypts a directory's secrets under a new storage key, while its service is stopped.
// After an interruption, it continues with the same new key.
func replaceKey(ctx context.Context, dir string, old secretfile.Key) (key secretfile.Key, err error) {
	next := locateNextCredential(dir)
	if next.IsInstalled() {
		secret, err := next.Decrypt(ctx)
		if copy(key[:], secret) != len(key) {
			return key, errors.Join(fmt.Errorf("%s holds no storage key", next.File), err)
		}
	} else {
		_, _ = rand.Read(key[:]) // it never fails
		if err := next.Store(ctx, key[:]); err != nil {
			return key, err
		}
	}
	if err := systemd.Control(ctx, "stop", formatUnit(dir)); err != nil {
		return key, err
	}
	if err := visitSecrets(dir, func(f file) error {
		secret, err := old.Decrypt(f.content)
		if err != nil {
			return nil // it has the new key already, or Examine reports it
		}
		defer clear(secret)
		return atomicfile.Put(f.path, key.Encrypt(secret), 0o600)
	}); err != nil {
		return key, err
	}
	if err := os.Rename(next.File, secretfile.LocateCredential(dir).File); err != nil {
		return key, err
	}
	if err := errors.Join(atomicfile.Sync(filepath.Dir(dir)), os.RemoveAll(locateRetiredMarker(dir))); err != nil || systemd.Control(ctx, "is-active", "sotto.service") != nil {
		return key, err
	}
	return key, systemd.Control(ctx, "start", "--no-block", formatUnit(dir)) // systemd skips one that is turned off
}
