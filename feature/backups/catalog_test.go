package backups

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// installationTag is an age recipient that writes only the stanza with an installation ID.
type installationTag string

func (tag installationTag) Wrap([]byte) ([]*age.Stanza, error) {
	return []*age.Stanza{{Type: "sotto-installation", Args: []string{strings.Repeat(string(tag), 16)}}}, nil
}

func TestFindTakeover(t *testing.T) {
	start := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	// Each letter is an hourly backup of an installation: a capital is a full one. want is the hour of the takeover.
	for history, want := range map[string]int{"AaA": 0, "AaB": 2, "AaBb": 2, "AaBbA": 0, "AaBba": 0, "AaBbab": 2} {
		to, fulls := t.TempDir(), map[string]time.Time{}
		must.Succeed(t, os.Mkdir(filepath.Join(to, "sip"), 0o700))
		for hour, letter := range strings.Split(history, "") {
			name, installation := backup.Name{Of: "sip", Made: start.Add(time.Duration(hour) * time.Hour)}, strings.ToLower(letter)
			if letter == installation {
				name.On = fulls[installation]
			} else {
				fulls[installation] = name.Made
			}
			file := must.Get(os.Create(filepath.Join(to, "sip", name.String())))(t)
			must.Succeed(t, must.Get(age.Encrypt(file, installationTag(installation)))(t).Close(), file.Close())
		}
		c := must.Get((&restorer{cfg: RestoreConfig{From: to}}).openCatalog(t.Context(), "sip", "sip"))(t)
		began := must.Get(c.findTakeover(t.Context(), c.names[0]))(t)
		if want == 0 && !began.IsZero() || want != 0 && !began.Equal(start.Add(time.Duration(want)*time.Hour)) {
			t.Errorf("%s: takeover at %v, want hour %d", history, began, want)
		}
	}
}
