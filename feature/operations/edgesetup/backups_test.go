package edgesetup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/edition"
	"github.com/sotto-edge/sotto/control/hostsetup"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestClusterNodeCreatesNoBackupKey(t *testing.T) {
	dir := t.TempDir()
	must.Succeed(t, os.MkdirAll(datadir.Cluster(dir), 0o700), os.WriteFile(filepath.Join(datadir.Cluster(dir), pki.NodeFile), nil, 0o600))
	p := plan{file: must.Get(hostsetup.ReadFile(filepath.Join(dir, "sotto.toml"), edition.Edge))(t)}
	p.file.SetText("server.data_dir", dir)
	p.file.SetText("backup.to", "https://s3.example.org/backups/sotto")
	if err := p.planBackups(); !errors.Is(err, errClusterKey) {
		t.Errorf("without a key: %v", err)
	}
	p.file.SetText("backup.keys", must.Get(age.GenerateX25519Identity())(t).Recipient().String())
	if err := p.planBackups(); err != nil || p.backupKey != nil {
		t.Errorf("with a key: error %v, creates another: %t", err, p.backupKey != nil)
	}
}
