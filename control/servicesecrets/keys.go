package servicesecrets

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
)

var errUnrecoverable = errors.New("no seal key on this machine recovers that credential")

// locateRecoveryCopy returns the file with a storage key under the seal key. Only root can read it,
// because the KMS has the seal key.
func locateRecoveryCopy(dir string) string { return dir + "-storage.recovery" }

func (m Machine) deriveRecoveryKey(dir string) secretfile.Key {
	mac := hmac.New(sha256.New, bytes.TrimSpace(m.SealKey))
	mac.Write([]byte("sotto storage key recovery 1\x00" + filepath.Base(dir)))
	return secretfile.Key(mac.Sum(nil))
}

func (m Machine) recoverKey(dir string) (key secretfile.Key, ok bool) {
	content, _ := os.ReadFile(locateRecoveryCopy(dir)) // a missing copy fails to decrypt
	secret, err := m.deriveRecoveryKey(dir).Decrypt(content)
	if err != nil || len(secret) != len(key) || len(m.SealKey) == 0 {
		return key, false
	}
	return secretfile.Key(secret), true
}

// installKey gives a directory a usable credential and a current recovery copy. It reports whether
// the credential was missing or unusable. It replaces a key that an image of the disk may reveal
// through a weaker credential or a former seal key.
func (m Machine) installKey(ctx context.Context, dir string) (written bool, err error) {
	credential := secretfile.LocateCredential(dir)
	key, unreadable := secretfile.ReadKey(dir)
	switch recovered, ok := m.recoverKey(dir); {
	case unreadable == nil:
		var weak bool
		if weak, err = credential.IsWeak(ctx); weak || m.isKeyRetired(dir, key) {
			key, err = replaceKey(ctx, dir, key)
		}
	case ok:
		return true, credential.Store(ctx, recovered[:])
	default:
		if err := checkKeyUnused(dir, unreadable); err != nil {
			return false, err
		}
		_, _ = rand.Read(key[:]) // it never fails
		if err = credential.Store(ctx, key[:]); err == nil {
			err = os.RemoveAll(locateRetiredMarker(dir))
		}
	}
	if err != nil {
		return false, err
	}
	if len(m.SealKey) == 0 { // a retired seal key must not open the secrets
		return unreadable != nil, os.RemoveAll(locateRecoveryCopy(dir))
	}
	return unreadable != nil, atomicfile.Put(locateRecoveryCopy(dir), m.deriveRecoveryKey(dir).Encrypt(key[:]), 0o600)
}

// checkKeyUnused fails if a file needs the storage key that is unreadable for the given reason.
func checkKeyUnused(dir string, reason error) error {
	files, err := readSecrets(dir)
	if slices.ContainsFunc(files, func(f file) bool { return !f.isPlain() }) {
		return fmt.Errorf("%w; %w. If it is lost, stop Sotto, move %s away, and restore the service from a backup or join it to its cluster again",
			reason, errUnrecoverable, dir)
	}
	return err
}
