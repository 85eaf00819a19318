package servicesecrets

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

// maxSecretBytes allows for the state of a large full backup.
const maxSecretBytes = 64 << 20

// file is a secret as it is stored.
type file struct {
	path    string
	content []byte
}

func (f file) isPlain() bool { return !secretfile.IsEncrypted(f.content) }

// readSecrets returns the secrets in a service's directory, which need not exist. It includes what an
// interrupted restore has left, and follows no link within the directory. It omits empty files, which
// a staged backup has in place of its keys.
func readSecrets(dir string) (files []file, _ error) {
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if f := (file{path: filepath.Join(dir, name)}); err == nil && entry.Type().IsRegular() && secretfile.HasSecretName(name) {
			if f.content, err = atomicfile.Read(f.path, maxSecretBytes); err == nil && len(f.content) > 0 && (!f.isPlain() || secretfile.IsSecret(name, f.content)) {
				files = append(files, f)
			}
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) && strings.HasSuffix(name, "lost+found") {
			return nil
		}
		return err
	})
	return files, err
}

// visitSecrets calls visit for each secret, with the privileges of the directory's owner.
func visitSecrets(dir string, visit func(file) error) error {
	return dirowner.Run(dir, func() error {
		files, err := readSecrets(dir)
		for _, f := range files {
			err = errors.Join(err, visit(f))
		}
		return err
	})
}

func encryptSecrets(dir string) error {
	return visitSecrets(dir, func(f file) error {
		if !f.isPlain() {
			return nil
		}
		return secretfile.Put(f.path, f.content, 0o600)
	})
}

func decryptSecrets(dir string, key secretfile.Key) error {
	return visitSecrets(dir, func(f file) error {
		if f.isPlain() {
			return nil
		}
		secret, err := key.Decrypt(f.content)
		if err != nil {
			return fmt.Errorf("decrypt %s: %w; restore it from a backup, or move it away", f.path, err)
		}
		return atomicfile.Put(f.path, secret, 0o600)
	})
}
