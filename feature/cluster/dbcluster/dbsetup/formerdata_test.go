package dbsetup

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestNewestFormerDataIsFound(t *testing.T) {
	parent := t.TempDir()
	must.Succeed(t, os.Mkdir(parent+"/data.postgresql-17", 0o700))
	if got := findFormerData(parent); got != "" {
		t.Errorf("got the incomplete %s", got)
	}
	for name, year := range map[string]int{"data.discarded": 2020, "data.stale": 2021, "data.postgresql-15": 2022, "data.new": 2023, "data.stale\nUser=root": 2024} {
		control, at := filepath.Join(parent, name, "global/pg_control"), time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)
		must.Succeed(t, os.MkdirAll(filepath.Dir(control), 0o700), os.WriteFile(control, nil, 0o600), os.Chtimes(control, at, at))
	}
	if got := findFormerData(parent); got != parent+"/data.postgresql-15" {
		t.Errorf("got %q", got)
	}
}

func TestFormerDataYieldsToPatroni(t *testing.T) {
	for _, tt := range []struct {
		name         string
		quorum, want bool
		peer         serverState
	}{
		{"copy under Patroni", true, false, serverState{hasPatroni: true}},
		{"no quorum", false, true, serverState{hasPatroni: true}},
		{"copying too", true, true, serverState{hasPatroni: true, isEmpty: true}},
		{"locked out", true, true, serverState{listens: true}},
	} {
		s := survey{hasQuorum: tt.quorum, formerData: "data.stale", servers: []serverState{{hasPatroni: true, isEmpty: true}, tt.peer}}
		if got := s.needsFormerData(); got != tt.want {
			t.Errorf("%s: got %t", tt.name, got)
		}
	}
}
