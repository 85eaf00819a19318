package content

import (
	"crypto/ed25519"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

// AsOwner creates the directory of a content process if necessary, and runs work with the privileges
// of its owner; see dirowner.Run. It is for commands, which root may run.
func AsOwner(dir string, work func() error) error {
	if err := dirowner.Run(filepath.Dir(dir), func() error { return atomicfile.Folder(dir) }); err != nil {
		return err
	}
	return dirowner.Run(dir, work)
}

// LoadPublicKey returns the public key of a service's account, and creates the key if there is none.
func LoadPublicKey(dir, service string) (key ed25519.PublicKey, err error) {
	err = AsOwner(dir, func() error {
		if err := promoteCandidate(dir, service); err != nil {
			return err
		}
		seed, err := secretfile.LoadSeed(KeyFile(dir, service))
		if err == nil {
			key = token.NewSigner(seed).Public()
		}
		return err
	})
	return key, err
}

// AnnounceConsent makes a running content process check the consent to a service again. With child,
// it also enables the process, which the appliance then starts.
func AnnounceConsent(dir, service string, child bool) error {
	return AsOwner(dir, func() error {
		if err := touchKey(dir, service); err != nil || !child {
			return err
		}
		return atomicfile.Put(filepath.Join(dir, datadir.ContentEnabled), nil, 0o600)
	})
}

// touchKey ends the service's waitForChange.
func touchKey(dir, service string) error {
	return os.Chtimes(KeyFile(dir, service), time.Time{}, time.Now())
}
