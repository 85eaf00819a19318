package regular

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestRequestsAreLimitedButNotLost(t *testing.T) {
	file, now := filepath.Join(t.TempDir(), "request"), time.Now()
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	w := newRequestWatcher(file)
	for i, step := range []struct {
		touch   bool
		elapsed time.Duration
		want    bool
	}{{false, 0, false}, {true, 0, true}, {true, 0, true}, {true, 0, true}, {true, time.Second, false}, {false, time.Minute, true}, {false, time.Hour, false}} {
		if step.touch {
			if err := os.Chtimes(file, time.Time{}, time.Unix(int64(i), 0)); err != nil {
				t.Fatal(err)
			}
		}
		if got := w.takeRequest(now.Add(step.elapsed)); got != step.want {
			t.Errorf("step %d: %v", i, got)
		}
	}
}
