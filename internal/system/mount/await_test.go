package mount

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
)

func TestAwaitAbandonsBlockedOperation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir, release := t.TempDir(), make(chan struct{})
		operation := func() error { <-release; return io.EOF }
		for _, err := range []error{Await(dir, ShortWait, operation), Probe(dir, ShortWait), Check(dir)} {
			if !errors.Is(err, ErrNoResponse) {
				t.Errorf("while blocked: %v", err)
			}
		}
		if err := Probe(t.TempDir()+"/missing", ShortWait); err != nil {
			t.Errorf("another directory: %v", err)
		}
		close(release)
		synctest.Wait()
		if err := Await(dir, ShortWait, operation); !errors.Is(err, io.EOF) {
			t.Errorf("afterwards: %v", err)
		}
	})
}
