package regular_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/internal/storage/retention"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// addNode returns another machine of the same installation.
func (s *site) addNode() *site {
	other := newSite(s.T, s.cfg.Place)
	id := must.Get(os.ReadFile(filepath.Join(s.cfg.Dir, regular.InstallationFile)))(s)
	must.Succeed(s, os.WriteFile(filepath.Join(other.cfg.Dir, regular.InstallationFile), id, 0o600))
	other.now = s.now
	other.restart()
	return other
}

func TestTakeoverWithClockAhead(t *testing.T) {
	for name, change := range map[string]func(*regular.Status){
		"with the retention time": func(*regular.Status) {},
		"from release 1.2":        func(s *regular.Status) { s.Clock = retention.State{} },
	} {
		t.Run(name, func(t *testing.T) {
			a := newSite(t, place.Folder{In: t.TempDir(), Name: "core"})
			a.backUpDays(3)
			before := a.kept()
			a.restart()
			status := a.pass(30 * day)
			change(&status)
			b := a.addNode()
			must.Succeed(t, regular.Write(b.cfg.Dir, b.cfg.Where, status))
			b.restart()
			b.pass(time.Hour)
			if kept := b.kept(); !slices.Equal(kept[:min(len(kept), len(before))], before) {
				t.Fatalf("the takeover left %v of %v", kept, before)
			}
			b.pass(retention.Probation)
			if kept := b.kept(); slices.Contains(kept, before[0]) {
				t.Errorf("after the probation: %v", kept)
			}
		})
	}
}

func TestClockFileOfAnEarlierReleaseIsRead(t *testing.T) {
	s := newSite(t, place.Folder{In: t.TempDir(), Name: "core"})
	status, stored := s.pass(0), retention.State{Time: s.now.Add(-30 * day), Jump: s.now.Add(-time.Hour), Elapsed: time.Hour}
	status.Clock = retention.State{}
	file := strings.TrimSuffix(must.Get(filepath.Glob(s.cfg.Dir + "/*-status.json"))(t)[0], "status.json") + "clock.json"
	must.Succeed(t, regular.Write(s.cfg.Dir, s.cfg.Where, status), os.WriteFile(file, must.Get(json.Marshal(stored))(t), 0o600))
	s.restart()
	if got := s.pass(time.Hour).Clock; got != stored {
		t.Errorf("got %+v, want %+v", got, stored)
	}
}

func TestFutureBackupsAreReported(t *testing.T) {
	s := newSite(t, place.Folder{In: t.TempDir(), Name: "core"})
	s.pass(365 * day)
	s.pass(-365 * day)
	if found := s.pass(time.Hour).Future; !strings.Contains(found, "(1 in all)") {
		t.Errorf("the status has %q", found)
	}
	if strings.Count(s.log.String(), "dated in the future") != 1 {
		t.Errorf("want one warning:\n%s", &s.log)
	}
	if found := s.pass(366 * day).Future; found != "" {
		t.Errorf("after that date, the status has %q", found)
	}
}

// Pruning may free the space that the test restore needs.
func TestPruningContinuesIfTheTestRestoreLackedSpace(t *testing.T) {
	for doubt, want := range map[string]int{destination.ErrFull.Error(): 3, "damaged": 4} {
		s := newSite(t, place.Folder{In: t.TempDir(), Name: "core"})
		s.pass(0)
		s.pass(day)
		s.pass(day)
		status := s.pass(day)
		status.Doubt, status.Tested = doubt, s.now // no test is due before the next full backup
		must.Succeed(t, regular.Write(s.cfg.Dir, s.cfg.Where, status))
		s.cfg.Keep = time.Hour
		s.restart()
		if status := s.pass(time.Hour); status.Doubt != doubt || len(s.kept()) != want+1 {
			t.Errorf("after %q: kept %v, want %d full backups and an incremental one", status.Doubt, s.kept(), want)
		}
	}
}
