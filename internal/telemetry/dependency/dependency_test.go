package dependency

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

var errRefused = errors.New("connection refused")

// startSet runs a Set until stop is called or the test ends.
func startSet(t *testing.T, dir string) (_ *Set, stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	s := OpenSet(dir)
	go s.Run(ctx)
	t.Cleanup(cancel)
	return s, func() { cancel(); synctest.Wait() }
}

func expectFailing(t *testing.T, s *Set, step, want string) {
	t.Helper()
	var names []string
	for _, status := range s.List(t.Context()) {
		if status.Failing {
			names = append(names, status.Name)
		}
	}
	if got := strings.Join(names, ","); got != want {
		t.Errorf("%s: failing %q, want %q", step, got, want)
	}
}

func TestFailureNeedsGraceAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := startSet(t, t.TempDir())
		peer := s.Track(Service{Name: "peer"})
		peer.Record(fmt.Errorf("get: %w", context.Canceled))
		time.Sleep(DefaultGrace)
		peer.Record(errRefused)
		expectFailing(t, s, "first failure", "")
		for name, end := range map[string]func(){
			"success": func() { peer.Record(nil) },
			"silence": func() { time.Sleep(lapse + time.Second) },
			"removal": func() { peer.Remove(); peer.Record(errRefused); time.Sleep(DefaultGrace) },
		} {
			peer = s.Track(Service{Name: "peer"})
			peer.Record(errRefused)
			time.Sleep(DefaultGrace)
			peer.Record(errRefused)
			expectFailing(t, s, "before "+name, "peer")
			end()
			expectFailing(t, s, "after "+name, "")
		}
	})
}

func TestProbeFindsAndEndsFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := startSet(t, t.TempDir())
		var works atomic.Bool
		var probes atomic.Int32
		s.Track(Service{Name: "bucket", Probe: func(ctx context.Context) error {
			if probes.Add(1); !works.Load() {
				<-ctx.Done()
			}
			return ctx.Err()
		}})
		time.Sleep(2 * lapse)
		expectFailing(t, s, "no answer", "bucket")
		works.Store(true)
		time.Sleep(2 * maxRetryInterval)
		expectFailing(t, s, "repaired", "")
		before := probes.Load()
		if time.Sleep(lapse); probes.Load() != before {
			t.Error("a service that works is probed without a ProbeInterval")
		}
	})
}

func TestFailureOutlastsRestartWithoutSecrets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, stop := startSet(t, dir)
		s.Track(Service{Name: "kept"}).Record(errors.New(`Post "https://u:hunter2@dlp.example/hook/hunter2?key=hunter2": refused` + "\npassword=hunter2"))
		s.Track(Service{Name: "removed"}).Record(errRefused)
		time.Sleep(time.Minute)
		stop()
		if text, err := os.ReadFile(filepath.Join(dir, stateFile)); err != nil || strings.Contains(string(text), "hunter2") {
			t.Errorf("the file has %s, %v", text, err)
		}
		s, _ = startSet(t, dir)
		kept := s.Track(Service{Name: "kept"})
		expectFailing(t, s, "restart", "kept")
		if got := kept.ReadStatus().Error; !strings.HasPrefix(got, `Post "https://dlp.example": refused; `) {
			t.Errorf("the error is %q", got)
		}
		kept.Record(nil)
		time.Sleep(carryOver + time.Minute)
		s.Track(Service{Name: "removed"})
		expectFailing(t, s, "added again", "")
		if _, err := os.Stat(filepath.Join(dir, stateFile)); err == nil {
			t.Error("the file outlasts the failures")
		}
	})
}

func TestLastAnswerOfSourceStands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := OpenSet(t.TempDir())
		s.Track(Service{Name: "bucket"}).Record(nil)
		var outage error
		s.AddSource(func(context.Context) ([]Status, error) { return []Status{{Name: "bucket", Failing: true}}, outage })
		expectFailing(t, s, "another process fails", "bucket")
		outage = errRefused
		expectFailing(t, s, "it restarts", "bucket")
		time.Sleep(carryOver)
		expectFailing(t, s, "it is gone", "")
	})
}

func TestGroupFollowsItsList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := OpenSet(t.TempDir())
		g := s.NewGroup()
		g.Replace(map[string]Service{"a/1": {Name: "a"}, "b/1": {Name: "b"}})
		g.Find("a/1").Record(errRefused)
		g.Find("b/1").Record(errRefused)
		time.Sleep(DefaultGrace)
		g.Replace(map[string]Service{"a/2": {Name: "a"}})
		g.Find("a/1").Record(nil)
		expectFailing(t, s, "a is changed and b is removed", "a")
	})
}

func TestErrorHasNoControlCharactersOrAddresses(t *testing.T) {
	got := Service{}.Describe(Outcomes{Error: "a\x1b[2Jb\rc\u009bd\u202ee\nno mailbox 'ann.lee@example.org'"}, time.Now()).Error
	if want := "a [2Jb c d e; no mailbox '[redacted]'"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
