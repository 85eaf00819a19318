package backups

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/control/adminops"
	"github.com/sotto-edge/sotto/internal/control/destination"
	"github.com/sotto-edge/sotto/internal/lab/must"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

func TestStalledShareIsReportedAndBlocksNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		to, release := t.TempDir(), make(chan struct{})
		defer close(release)
		block := func() error { <-release; return nil }
		c := &Coordinator{node: Node{Core: Target{Name: "core", Dir: t.TempDir()}}, log: slog.New(slog.DiscardHandler)}
		d := must.Get(Schedule{}.openWriter(to, c.node.Core, ""))(t)
		ctx, shutDown := context.WithCancel(t.Context())
		time.AfterFunc(2*mount.LongWait, func() {
			if !destination.IsStalled(d.stateDir, to) {
				t.Error("the stall is not reported")
			}
			shutDown()
		})
		if stalled, err := c.awaitCheck(ctx, d, block); !stalled || err == nil || destination.IsStalled(d.stateDir, to) {
			t.Errorf("after the shutdown: %v, %v", stalled, err)
		}

		_ = mount.Await(to, time.Second, block)
		usage := c.node.MeasureDestination(t.Context(), to)
		_, listed := c.node.ListBackups(t.Context(), to, "core")
		list := adminops.BackupStatusList{Backups: []adminops.BackupStatus{{Error: usage.Error}, {}}}
		for i, err := range []error{listed, dropStalled(&list), Restore(t.Context(), RestoreConfig{From: to}, nil, nil)} {
			if !errors.Is(err, destination.ErrStalled) {
				t.Errorf("operation %d: %v", i, err)
			}
		}
		if len(list.Backups) != 1 {
			t.Errorf("a request waits for %+v", list.Backups)
		}
	})
}
