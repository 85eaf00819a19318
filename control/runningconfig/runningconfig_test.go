package runningconfig

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func writeFile(name string, text []byte) error { return os.WriteFile(name, text, 0o600) }

func TestReadReturnsOnlyWhatWasApplied(t *testing.T) {
	const rotated = "a-secret-that-was-reloaded"
	file := filepath.Join(t.TempDir(), "sotto.toml")
	reloaded := "[log]\nlevel = 'debug'\n[turn]\nlisten = '198.18.9.9:3478'\nrealm = 'other'\nallocations = 7\nsecrets = ['" + rotated + "']\n"
	if must.Succeed(t, writeFile(file+reloadedSuffix, []byte(reloaded))); Read(file, time.Time{}) != nil {
		t.Error("got settings that never started")
	}
	must.Succeed(t, writeFile(file+startedSuffix, []byte("[turn]\nlisten = ':3479'\nsecrets = ['a-secret-that-was-revoked']\n")))
	text := Read(file, time.Time{})
	cfg := must.Get(config.Load("test", text))(t)
	if got := cfg.TURN; got.Listen != ":3479" || got.Realm == "other" || got.Allocations != 7 || !slices.Equal(got.Secrets, []string{rotated}) || cfg.Log.Level != "debug" {
		t.Errorf("got:\n%s", text)
	}
	if Read(file, time.Now().Add(time.Hour)) != nil {
		t.Error("got the settings from before an upgrade in place")
	}
}

func TestRestore(t *testing.T) {
	const (
		found   = "[turn]\nengine = 'xdp'\nsecrets = ['new']\n"
		earlier = "[turn]\nengine = 'auto'\nsecrets = ['old']\n"
		rotated = "[turn]\nengine = 'auto'\nsecrets = ['new']\n"
	)
	for name, c := range map[string]struct {
		ran               []byte
		obstacle          string // a file with this text cannot start
		file, aside, keys string
		fails             bool
	}{
		"no copy":                   {obstacle: "none", file: found},
		"no edit":                   {ran: []byte(found), obstacle: "none", file: found},
		"a rotated secret":          {ran: []byte(earlier), obstacle: "xdp", file: rotated, aside: found, keys: "turn.engine"},
		"credentials that fail":     {ran: []byte(earlier), obstacle: "new", file: earlier, aside: found, keys: "turn.engine, turn.secrets"},
		"a cause outside that file": {ran: []byte(earlier), obstacle: "turn", file: rotated, aside: found, keys: "turn.engine", fails: true},
	} {
		file := filepath.Join(t.TempDir(), "sotto.toml")
		read := func() string { return string(must.Get(os.ReadFile(file))(t)) }
		note, err := Restore(file, []byte(found), c.ran, writeFile, func() error {
			if strings.Contains(read(), c.obstacle) {
				return errors.New("did not start")
			}
			return nil
		})
		aside, _ := os.ReadFile(file + editedSuffix)
		_, keys, _ := strings.Cut(note, "differs in ")
		if read() != c.file || string(aside) != c.aside || keys != c.keys || (note == "") != (c.aside == "") || (err != nil) != c.fails {
			t.Errorf("%s: file %q, set aside %q, note %q, error %v", name, read(), aside, note, err)
		}
	}
}
