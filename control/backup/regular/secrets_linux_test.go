package regular_test

import (
	"bytes"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestChangedSecretsGetANewLocalKey(t *testing.T) {
	to := t.TempDir()
	s := newSite(t, place.Folder{In: to, Name: "core"})
	seed, credential := filepath.Join(s.cfg.Source.Dir, "seed"), secretfile.LocateCredential(s.cfg.Source.Dir)
	delivered := filepath.Join(t.TempDir(), credential.Name)
	t.Setenv("CREDENTIALS_DIRECTORY", filepath.Dir(delivered))
	must.Succeed(t, os.WriteFile(seed, []byte("old"), 0o600))
	s.pass(time.Hour)
	for i, changed := range [][]string{nil, {seed}, nil, {credential.File, delivered}, nil, {delivered}} {
		state := must.Get(secretfile.Read(must.Get(filepath.Glob(s.cfg.Dir + "/*-full.json"))(t)[0]))(t)
		copied := must.Get(age.ParseX25519Identity(regexp.MustCompile(`AGE-SECRET-KEY-\w+`).FindString(string(state))))(t)
		s.restart()
		for _, file := range changed {
			must.Succeed(t, os.WriteFile(file, bytes.Repeat([]byte{byte(i)}, 32), 0o600))
		}
		made := must.Get(os.ReadFile(filepath.Join(to, "core", s.pass(time.Hour).File)))(t)
		if _, err := age.Decrypt(bytes.NewReader(made), copied); (err == nil) != (changed == nil) || len(s.kept()) != i+2 {
			t.Errorf("after a change of %q: backups %v, and decrypting with the earlier key: %v", changed, s.kept(), err)
		}
	}
}
