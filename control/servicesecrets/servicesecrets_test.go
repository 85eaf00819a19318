package servicesecrets

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestEmptyFileIsNoUnencryptedKey(t *testing.T) {
	m := Machine{DataDir: t.TempDir(), Services: make(supervisor.Descriptors, 1)}
	m.Services[0].Name = "kms"
	dir := filepath.Join(datadir.OfService(m.DataDir, "kms"), "backup", ".sotto-restore-1", "files")
	must.Succeed(t, os.MkdirAll(dir, 0o700))
	for content, want := range map[string]int{"": 0, "a key": 1} {
		must.Succeed(t, os.WriteFile(filepath.Join(dir, "certificate-key.pem"), []byte(content), 0o600))
		if got := must.Get(m.Examine())(t).Unencrypted; len(got) != want {
			t.Errorf("with %q, the services with plain keys are %q", content, got)
		}
	}
}

func TestEmptyFileNeedsNoStorageKey(t *testing.T) {
	dir, key := t.TempDir(), secretfile.Key{1}
	file := filepath.Join(dir, "static-seed")
	must.Succeed(t, os.WriteFile(file, nil, 0o600))
	must.Succeed(t, checkKeyUnused(dir, os.ErrNotExist))
	must.Succeed(t, decryptSecrets(dir, key))

	must.Succeed(t, os.WriteFile(file, key.Encrypt([]byte("a seed")), 0o600))
	if err := checkKeyUnused(dir, os.ErrNotExist); !errors.Is(err, errUnrecoverable) {
		t.Errorf("with an encrypted file, the error is %v", err)
	}
}
