package suite

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// recorder notes how a test ends, instead of ending the real one.
type recorder struct {
	testing.TB
	outcome string
}

func (r *recorder) Skipf(format string, args ...any)  { r.end("skip: "+format, args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.end("fail: "+format, args...) }

func (r *recorder) end(format string, args ...any) {
	r.outcome = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func recordOutcome(t *testing.T, require func(testing.TB)) string {
	r, done := &recorder{TB: t, outcome: "run"}, make(chan struct{})
	go func() {
		defer close(done)
		require(r)
	}()
	<-done
	return r.outcome
}

func useToolTable(t *testing.T, table string) {
	previous := toolTable
	toolTable += table
	t.Cleanup(func() { toolTable = previous })
}

func TestMissingRequirementsFailInCI(t *testing.T) {
	useToolTable(t, "no-program ci -\nno-file media,turn - .tools/no-file\n")
	t.Setenv("SOTTO_SUITE", "turn")
	requirements := map[string]func(testing.TB){
		"needs no-program: run scripts/deps.sh":    func(t testing.TB) { RequireTool(t, "no-program") },
		"needs no-file: run scripts/deps.sh media": func(t testing.TB) { RequireTool(t, "no-file") },
		"needs Landlock (not supported): run":      func(t testing.TB) { RequireKernel(t, "Landlock", errors.New("not supported")) },
	}
	if !testing.Short() { // needs git
		requirements["needs commit 00000000: use a full clone"] = func(t testing.TB) { RequireCommit(t, "00000000") }
	}
	for message, require := range requirements {
		for ci, want := range map[string]string{"": "skip: ", "true": "fail: "} {
			if testing.Short() {
				want = "skip: "
			}
			t.Setenv("CI", ci)
			if got := recordOutcome(t, require); !strings.HasPrefix(got, want+message) {
				t.Errorf("CI=%q: got %q, want %q", ci, got, want+message)
			}
		}
	}
}

func TestVectorsSkipOnlyWhereThereAreNone(t *testing.T) {
	t.Setenv("CI", "true")
	shared := t.TempDir()
	for _, step := range []struct{ dir, want string }{{"other", "skip: needs"}, {"vectors", "fail: needs"}, {"vectors/mls", "run"}} {
		if err := os.Mkdir(filepath.Join(shared, step.dir), 0o755); err != nil {
			t.Fatal(err)
		}
		if got := recordOutcome(t, func(t testing.TB) { requireFileIn(t, shared, "vectors/mls") }); !strings.HasPrefix(got, step.want) {
			t.Errorf("with %s: got %q, want %q", step.dir, got, step.want)
		}
	}
}

func TestToolNeedsASuiteThatInstallsIt(t *testing.T) {
	useToolTable(t, "sh base -\nmodule media - go.mod\n")
	for _, c := range []struct{ selection, tool, want string }{
		{"", "sh", "run"},
		{"media", "sh", "run"},
		{"ci", "sh", "skip: runs in `make test-all`"},
		{"ci", "go", "run"},
		{"media", "module", "run"},
		{"", "module", "fail: only the suites [media] install module"},
		{"turn", "module", "fail: only the suites [media] install module"},
		{"", "ls", "fail: ls is not listed"},
	} {
		t.Setenv("SOTTO_SUITE", c.selection)
		if got := recordOutcome(t, func(t testing.TB) { RequireTool(t, c.tool) }); !strings.HasPrefix(got, c.want) {
			t.Errorf("SOTTO_SUITE=%q, %s: got %q, want %q", c.selection, c.tool, got, c.want)
		}
	}
}
