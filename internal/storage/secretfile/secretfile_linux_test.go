package secretfile

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// protectDir returns a directory with a credential, and the file in which systemd has passed its key.
func protectDir(t *testing.T) (dir, delivered string) {
	dir = filepath.Join(t.TempDir(), "identity")
	credential, key := LocateCredential(dir), Key{1}
	delivered = filepath.Join(t.TempDir(), credential.Name)
	t.Setenv("CREDENTIALS_DIRECTORY", filepath.Dir(delivered))
	t.Setenv("PATH", "")
	must.Succeed(t, os.MkdirAll(dir+"/backup", 0o700), os.WriteFile(credential.File, nil, 0o600), os.WriteFile(delivered, key[:], 0o600))
	return dir, delivered
}

func TestOnlySecretsOfProtectedDirectoriesAreEncrypted(t *testing.T) {
	dir, _ := protectDir(t)
	seed := strings.Repeat("ab", 32) + "\n"
	for _, c := range []struct {
		name, content string
		encrypted     bool
	}{
		{"seed", seed, true},
		{"replaced-1-static-seed", seed, true},
		{"service.key.before-1", seed, true},
		{"search.candidate", seed, true},
		{"certificate-key.pem.example.org", "PEM", true},
		{"secret-key", "text", true},
		{"secret-key.next", "text", true},
		{"backup/01-full.json", "{}", true},
		{"backup/01-status.json", "{}", false},
		{"certificate.pem", "PEM", false},
		{"tls.key", "PEM", false},
		{"../seed", seed, false},
	} {
		file := filepath.Join(dir, c.name)
		must.Succeed(t, Put(file, []byte(c.content), 0o600))
		stored, read := must.Get(os.ReadFile(file))(t), must.Get(Read(file))(t)
		if (string(stored) != c.content) != c.encrypted || string(read) != c.content {
			t.Errorf("%s is stored as %q and read as %q", c.name, stored, read)
		}
	}
}

func TestUnreadableSeedIsNotReplaced(t *testing.T) {
	dir, delivered := protectDir(t)
	file := filepath.Join(dir, "seed")
	seed, stored := must.Get(LoadSeed(file))(t), must.Get(os.ReadFile(file))(t)
	if !IsEncrypted(stored) || must.Get(LoadSeed(file))(t) != seed {
		t.Fatalf("a new seed is unencrypted or unstable: %q", stored)
	}
	expectRefusal := func(want string) {
		t.Helper()
		if _, err := LoadSeed(file); err == nil || errors.Is(err, fs.ErrNotExist) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
		if !bytes.Equal(must.Get(os.ReadFile(file))(t), stored) {
			t.Fatal("the seed was replaced")
		}
	}
	must.Succeed(t, os.WriteFile(delivered, make([]byte, 32), 0o600))
	expectRefusal("another key")
	must.Succeed(t, os.Remove(delivered))
	expectRefusal("protect --kit")
	if _, err := LoadSeed(filepath.Join(dir, "static-seed")); err == nil {
		t.Error("a seed was created without the storage key")
	}
	must.Succeed(t, os.Remove(LocateCredential(dir).File))
	expectRefusal("no credential")
}

func FuzzDecrypt(f *testing.F) {
	key := Key{1}
	f.Add(key.Encrypt([]byte("secret")))
	f.Add([]byte(header + "AA=="))
	f.Fuzz(func(t *testing.T, content []byte) {
		if secret, err := key.Decrypt(content); err == nil && string(secret) != "secret" {
			t.Errorf("%q decrypts to %q", content, secret)
		}
		if got := must.Get(key.Decrypt(key.Encrypt(content)))(t); !bytes.Equal(got, content) {
			t.Errorf("%q returns as %q", content, got)
		}
	})
}
