package kube

import (
	"os"
	"path/filepath"
	"testing"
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
