package suite

import (
	"os/exec"
	"path"
	"path/filepath"
	"testing"
)

// Build compiles a main package into a temporary directory of the test and
// returns the path of the program. It skips the test under -short.
func Build(t testing.TB, pkg string) string {
	t.Helper()
	SkipIfShort(t)
	binary := filepath.Join(t.TempDir(), path.Base(pkg))
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", binary, pkg).CombinedOutput(); err != nil {
		t.Fatalf("building %s: %v\n%s", pkg, err, out)
	}
	return binary
}
