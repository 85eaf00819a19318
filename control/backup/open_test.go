package backup_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOpenTellsWrongKeyFromDamage(t *testing.T) {
	var foreign strings.Builder
	must.Succeed(t, must.Get(age.Encrypt(&foreign, must.Get(age.GenerateX25519Identity())(t).Recipient()))(t).Close())
	for content, want := range map[string]string{foreign.String(): "does not open", "": "the file is empty"} {
		_, err := backup.Open(strings.NewReader(content), t.TempDir(), must.Get(age.GenerateX25519Identity())(t))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestKeysAreNotUnpacked(t *testing.T) {
	source, staging, target, key := t.TempDir(), t.TempDir(), t.TempDir(), must.Get(age.GenerateX25519Identity())(t)
	files := map[string]string{"seed": strings.Repeat("5e", 32), "certificate-key.pem": "private", "certificate.pem": "public"}
	for name, content := range files {
		must.Succeed(t, os.WriteFile(filepath.Join(source, name), []byte(content), 0o600))
	}
	var archive bytes.Buffer
	must.Get(backup.Write(t.Context(), &archive, backup.Source{Dir: source, Files: []string{"*"}}, key.Recipient()))(t)
	opened := must.Get(backup.Open(&archive, staging, key))(t)
	defer opened.Close()
	var unpacked string
	for _, file := range must.Get(filepath.Glob(staging + "/*/files/*"))(t) {
		unpacked += string(must.Get(os.ReadFile(file))(t))
	}
	if unpacked != "public" {
		t.Errorf("the staging directory has %q", unpacked)
	}
	must.Succeed(t, opened.Restore(t.Context(), target, store.Config{}, false))
	for name, want := range files {
		if got := must.Get(os.ReadFile(filepath.Join(target, name)))(t); string(got) != want {
			t.Errorf("%s is restored as %q", name, got)
		}
	}
}
