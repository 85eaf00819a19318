package runningconfig

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestReloadSavesOnlyWhatItHasApplied(t *testing.T) {
	const rotated = "a-secret-that-was-reloaded"
	dir := t.TempDir()
	started := []byte("[turn]\nlisten = ':3479'\nsecrets = ['a-secret-that-was-revoked']\n")
	reloaded := []byte("[turn]\nlisten = '198.18.9.9:3478'\nrealm = 'other'\nsecrets = ['" + rotated + "']\n")
	load := func(text []byte) config.Static { return must.Get(config.Load("test", text))(t).Static }
	keys := config.NeedsRestart(load(started).WithReloaded(load(reloaded)), load(reloaded))

	if must.Succeed(t, SaveReloaded(dir, reloaded, keys)); Read(dir) != nil {
		t.Error("settings that never started were saved")
	}
	must.Succeed(t, Save(dir, started), SaveReloaded(dir, reloaded, keys))
	if got := load(Read(dir)).TURN; got.Listen != ":3479" || got.Realm == "other" || !slices.Equal(got.Secrets, []string{rotated}) {
		t.Errorf("saved:\n%s", Read(dir))
	}
}

func TestRestoreSetsOnlyAnEditedFileAside(t *testing.T) {
	const found = "[turn]\nrealm = 'a'\nengine = 'xdp'\n"
	write := func(name string, text []byte) error { return os.WriteFile(name, text, 0o600) }
	for _, c := range []struct {
		ran               []byte
		file, aside, keys string
	}{
		{nil, found, "", ""},
		{[]byte(found), found, "", ""},
		{[]byte("[turn]\nrealm = 'a'\nlisten = ':1'\n"), "[turn]\nrealm = 'a'\nlisten = ':1'\n", found, "turn.engine, turn.listen"},
	} {
		file := filepath.Join(t.TempDir(), "sotto.toml")
		note := must.Get(Restore(file, []byte(found), c.ran, write))(t)
		aside, _ := os.ReadFile(file + editedSuffix)
		_, keys, _ := strings.Cut(note, "differs in ")
		if got := string(must.Get(os.ReadFile(file))(t)); got != c.file || string(aside) != c.aside || keys != c.keys || (note == "") != (c.aside == "") {
			t.Errorf("after %q ran: file %q, set aside %q, note %q", c.ran, got, aside, note)
		}
	}
}
