package destination

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestSourceWaitsOnceForAFileSystemThatStillResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		share, source, start := make(hungShare), &Source{Paths: []string{t.TempDir()}}, time.Now()
		defer close(share)
		for _, want := range []error{context.DeadlineExceeded, ErrStalled} {
			if _, err := source.Guard(share).List(t.Context()); !errors.Is(err, want) || time.Since(start) != DefaultTimeout {
				t.Errorf("%v after %v, want %v", err, time.Since(start), want)
			}
		}
	})
}
