package backups

import (
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/control/adminops"
	"github.com/sotto-edge/sotto/internal/lab/must"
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
