package activity_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestSpooledEntriesArriveOnce(t *testing.T) {
	database, dir, again := storetest.SQLite.Fresh(t), t.TempDir(), t.TempDir()
	start := func(s *store.Store, dir string) *activity.Log {
		return open(t, s, newClock(), func(cfg *activity.Config) {
			cfg.Spool = must.Get(localcopy.OpenLasting(dir, [32]byte{}))(t)
		})
	}
	failing := storetest.Open(t, database, activity.Domain)
	must.Succeed(t, failing.Close())
	for _, count := range []int{600, 3} { // two processes during one outage
		l := start(failing, dir)
		for range count {
			l.Add(activity.Entry{Kind: activity.Meeting, Event: "participant.joined"})
		}
		shut(t, l)
	}
	must.Succeed(t, os.CopyFS(again, os.DirFS(dir))) // as after a crash between the commit and the deletion
	must.Succeed(t, os.WriteFile(filepath.Join(dir, "activity-damaged"), []byte("text"), 0o600))
	s := storetest.Open(t, database, activity.Domain)
	for _, dir := range []string{dir, again} {
		l := start(s, dir)
		joins, losses := read(t, l, activity.Query{Kind: activity.Meeting, Limit: 1000}), read(t, l, activity.Query{Kind: activity.Failure})
		if left := must.Get(os.ReadDir(dir))(t); len(joins) != 603 || len(losses) != 1 || len(left) > 0 {
			t.Errorf("%d entries, the losses %q, and %d files left", len(joins), losses, len(left))
		}
	}
}
