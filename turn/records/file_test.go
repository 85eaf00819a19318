package records

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// openOnSlowDisk returns a store whose compactions, except the first, take a given time to sync.
func openOnSlowDisk(t *testing.T, delay time.Duration) *Store {
	var slow atomic.Bool
	s := Open(Config{Path: filepath.Join(t.TempDir(), "records"), sync: func(*os.File) error {
		if slow.Load() {
			time.Sleep(delay)
		}
		return nil
	}})
	t.Cleanup(func() {
		s.Close()
		time.Sleep(2 * delay)
	})
	synctest.Wait()
	slow.Store(true)
	return s
}

func TestCloseAbandonsCompaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openOnSlowDisk(t, time.Minute)
		s.Put(makeRecord("before", 1, time.Now()))
		time.Sleep(compactInterval + time.Second)
		before, start := must.Get(os.Stat(s.file.path))(t), time.Now()
		s.Put(makeRecord("during", 1, time.Now()))
		if s.Close(); time.Since(start) > 2*writeDelay {
			t.Errorf("Close has waited %v for the disk", time.Since(start))
		}
		if held := listHeld(openCopy(t, s)); len(held) != 2 {
			t.Errorf("the file has %v", held)
		}
		time.Sleep(2 * time.Minute)
		if !os.SameFile(before, must.Get(os.Stat(s.file.path))(t)) || len(must.Get(os.ReadDir(filepath.Dir(s.file.path)))(t)) != 1 {
			t.Error("the compaction has replaced the successor's file, or left its own")
		}
	})
}

func TestCloseWaitsBrieflyForTermination(t *testing.T) {
	for delay, confirmed := range map[time.Duration]bool{time.Second: true, time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			s := openOnSlowDisk(t, delay)
			s.Put(makeRecord("a", 1, time.Now()))
			time.Sleep(time.Second)
			before, start := must.Get(os.Stat(s.file.path))(t), time.Now()
			s.Terminate("a")
			if s.Close(); time.Since(start) > 2*time.Second {
				t.Errorf("Close has waited %v for the disk", time.Since(start))
			}
			if r := openCopy(t, s).Find("a"); r.State != Terminated {
				t.Errorf("the successor finds %+v", r)
			}
			time.Sleep(2 * delay)
			_, err := s.Confirm(t.Context(), "a")
			if replaced := !os.SameFile(before, must.Get(os.Stat(s.file.path))(t)); replaced != confirmed || (err == nil) != confirmed {
				t.Errorf("with a sync of %v: replaced %t, error %v", delay, replaced, err)
			}
		})
	}
}

func TestKillDuringCompactionLosesNothing(t *testing.T) {
	suite.SkipIfShort(t)
	synctest.Test(t, func(t *testing.T) {
		s, count := openOnSlowDisk(t, time.Minute), 0
		for range 2 { // the first round causes the compaction
			for range 2 * maxChanges {
				count++
				s.Put(makeRecord(fmt.Sprint(count), 1, time.Now()))
			}
			time.Sleep(time.Second)
			if held := openCopy(t, s).Stats().Held; held != count {
				t.Errorf("the file has %d of %d records", held, count)
			}
		}
	})
}

func TestReleaseOnAFullDiskOutlastsAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isFull atomic.Bool
		s := Open(Config{Path: filepath.Join(t.TempDir(), "records"), sync: func(*os.File) error {
			if isFull.Load() {
				return syscall.ENOSPC
			}
			return nil
		}})
		defer s.Close()
		synctest.Wait()
		for revision := range uint64(2) {
			for _, id := range []string{"first", "kept", "last"} {
				s.Put(makeRecord(id, revision+1, time.Now()))
			}
			time.Sleep(time.Second)
		}
		isFull.Store(true)
		time.Sleep(compactInterval)
		for _, id := range []string{"first", "last"} {
			s.Put(&Record{ID: id, State: Ended})
			time.Sleep(2 * retryInterval)
		}
		next := openCopy(t, s)
		if held := listHeld(next); s.Err() == nil || !slices.Equal(held, []string{"kept"}) || next.CountSkipped(Damaged) > 0 {
			t.Errorf("with the error %v, the next process holds %q and finds %d damaged records", s.Err(), held, next.CountSkipped(Damaged))
		}
	})
}
