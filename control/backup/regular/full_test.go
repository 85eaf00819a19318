package regular_test

import (
	"context"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/backup/place"
)

// smallFolder has room for a number of files.
type smallFolder struct {
	place.Folder
	capacity int
}

func (f *smallFolder) Put(ctx context.Context, name string, from *os.File) error {
	if files, _ := f.List(ctx); len(files) >= f.capacity {
		return syscall.ENOSPC
	}
	return f.Folder.Put(ctx, name, from)
}

func TestFullDestinationIsPruned(t *testing.T) {
	for capacity, succeeds := range map[int]bool{10: true, 0: false} {
		dir := &smallFolder{place.Folder{In: t.TempDir(), Name: "core"}, 10}
		s := newSite(t, dir)
		s.backUpDays(5)
		before := s.kept()
		dir.capacity, s.cfg.Keep, s.cfg.Pin = capacity, time.Minute, before[1].String
		s.restart()
		if status := s.pass(time.Hour); (status.Why == "") != succeeds {
			t.Errorf("capacity %d: %+v", capacity, status)
		}
		// The pinned backup with its full one, the three newest full ones, and the last one.
		want := []backup.Name{before[0], before[1], before[4], before[6], before[8], before[9]}
		if succeeds {
			want[5].Made = s.now
		}
		if got := s.kept(); !slices.Equal(got, want) {
			t.Errorf("capacity %d: kept %v, want %v", capacity, got, want)
		}
	}
}
