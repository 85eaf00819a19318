package servicesecrets

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/internal/control/supervisor"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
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
