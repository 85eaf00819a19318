package store

import (
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestWriterCacheGrowsOnlyDuringBursts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := Open(t.Context(), Config{Database: filepath.Join(t.TempDir(), "db"), SmallCache: true})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		expectCache := func(wantKiB int) {
			t.Helper()
			var size int
			if err := s.Update(t.Context(), func(tx *Tx) error { return tx.One(plain("PRAGMA cache_size"), nil, &size) }); err != nil || -size != wantKiB {
				t.Errorf("the cache has %d KiB, want %d: %v", -size, wantKiB, err)
			}
		}
		expectCache(256)
		var writers sync.WaitGroup
		for range burstSize {
			writers.Go(func() { _ = s.Update(t.Context(), func(*Tx) error { <-time.After(time.Millisecond); return nil }) })
		}
		writers.Wait()
		expectCache(8192)
		<-time.After(2 * burstDuration)
		expectCache(256)
	})
}
