package kube

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestSecretsAreNeverReplaced(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "secrets")
	if err := CreateSecrets(dir, "example.org", "sotto-identity"); err != nil {
		t.Fatal(err)
	}
	if err := CreateSecrets(dir, "example.org", "sotto-identity"); err == nil {
		t.Error("an existing directory was accepted")
	}
	copied := filepath.Join(t.TempDir(), "seal", "key")
	for range 2 {
		if err := CopySecret(filepath.Join(dir, "kms", "seal-key"), copied); err != nil {
			t.Fatal(err)
		}
	}
	if info, err := os.Stat(copied); err != nil || info.Mode() != 0o400 {
		t.Errorf("the copy: %v, %v", info, err)
	}
	if err := CopySecret(filepath.Join(dir, "identity", "seed"), copied); err == nil {
		t.Error("another key was replaced")
	}
}

func TestZoneFitsTheConfiguration(t *testing.T) {
	readZone := func(text, label string) string {
		file := filepath.Join(t.TempDir(), "sotto.toml")
		must.Succeed(t, putPrivate(file, []byte(text)), WriteConfig(file, file, label))
		return must.Get(config.Load(file, must.Get(os.ReadFile(file))(t)))(t).Cluster.Zone
	}
	if got := readZone("cluster.zone = 'own'", "a"); got != "own" {
		t.Errorf("the operator's zone became %q", got)
	}
	if long := strings.Repeat("z", 62); readZone("", long+"a") == readZone("", long+"b") {
		t.Error("two long labels became one zone")
	}
}
