package backups

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestLostSetsAreMarked(t *testing.T) {
	c := &Coordinator{log: slog.New(slog.DiscardHandler)}
	c.node.Config.Backup.KeepDays = 1
	d := must.Get(Schedule{}.openWriter(t.TempDir(), Target{Name: "core", Dir: t.TempDir()}, ""))(t)
	now := time.Now().UTC().Truncate(time.Second)
	before := now.Add(-time.Hour)
	names := []backup.Name{{Of: "core", Made: now}, {Of: "kms", Made: now}, {Of: "core", Made: before}, {Of: "kms", Made: before}, {Of: "kms", Made: now, On: before}}
	for _, name := range names {
		c.history = append(c.history, adminops.BackupSet{
			CreatedAt: now, Destination: d.to, State: adminops.BackupComplete, Parts: []adminops.BackupPart{{Service: name.Of, File: name.String()}},
		})
	}
	must.Succeed(t, putStream(t.Context(), d.place, "", names[0].String(), strings.NewReader("")))
	c.markLostSets(t.Context(), d, partStatuses{{"kms", regular.Status{Unusable: names[3].String()}}})
	for i, set := range c.history {
		if (set.State == adminops.BackupComplete) != (i < 2) {
			t.Errorf("the set of %s is %s", names[i], set.State)
		}
	}
}

func TestSwappedDiskLosesNoSets(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		h := newHistory(t, 0)
		m := h.machines[0]
		m.node.Config.Backup.KeepDays = 1
		countSets := func() map[string]int {
			h.backUp(m, fault{})
			states := map[string]int{}
			for _, set := range m.node.ListSets() {
				states[string(set.State)]++
			}
			return states
		}
		countSets()
		must.Succeed(t, os.Mkdir(h.to+".away", 0o700))
		must.Get(m.node.AcceptDestination(h.to))(t)
		for range 3 {
			must.Succeed(t, os.Rename(h.to, h.to+".next"), os.Rename(h.to+".away", h.to), os.Rename(h.to+".next", h.to+".away"))
			if states := countSets(); states["complete"] != 1 || states["incomplete"] != 0 {
				t.Fatalf("after a swap: %v", states)
			}
		}
		must.Succeed(t, os.Remove(filepath.Join(h.to, m.node.ListSets()[0].Parts[0].Service, m.node.ListSets()[0].Parts[0].File)))
		if states := countSets(); states["complete"] != 1 || states["incomplete"] != 1 {
			t.Errorf("after the loss of a file: %v", states)
		}
	})
}
