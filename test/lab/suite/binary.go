package suite

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"testing"
)

// Build compiles a main package into a temporary directory of the test and
// returns the path of the program. It skips the test under -short, and does not
// repeat a build of `make test-all`.
func Build(t testing.TB, pkg string) string {
	t.Helper()
	SkipIfShort(t)
	if dir := os.Getenv("SOTTO_HELPERS"); dir != "" { // see HELPERS in the Makefile
		if binary, err := exec.LookPath(filepath.Join(dir, path.Base(pkg))); err == nil {
			return binary
		}
	}
	binary := filepath.Join(t.TempDir(), path.Base(pkg))
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", binary, pkg).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", pkg, err, out)
	}
	return binary
}
