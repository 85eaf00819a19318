package suite

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Missing ends a test that lacks a requirement, and says how to get it. The test is skipped, except
// with CI=true, where it fails. Under -short it is always skipped: `make test` needs only Go.
func Missing(t testing.TB, requirement, remedy string) {
	t.Helper()
	if os.Getenv("CI") == "true" && !testing.Short() {
		t.Fatalf("needs %s: %s (CI=true does not skip)", requirement, remedy)
	}
	t.Skipf("needs %s: %s", requirement, remedy)
}

// Inapplicable skips a test for a reason that no installation removes, such as a flag that is not
// set. It never fails; bin/test-results.tsv has the reason.
func Inapplicable(t testing.TB, reason string) {
	t.Helper()
	t.Skip(reason)
}

// SkipIfShort keeps a test that starts programs or takes seconds out of `make test`.
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("runs without -short")
	}
}

// RequireRoot calls [Missing] unless the test runs as root.
func RequireRoot(t testing.TB) {
	t.Helper()
	if os.Geteuid() != 0 {
		Missing(t, "root", "run the tests as root")
	}
}

// RequireKernel calls [Missing] if err, the result of probing a kernel feature, is not nil.
func RequireKernel(t testing.TB, feature string, err error) {
	t.Helper()
	if err != nil {
		Missing(t, feature+" ("+err.Error()+")", "run the tests as root, on a Linux kernel that has it")
	}
}

// RequireCommit calls [Missing] unless the git history contains the commit.
func RequireCommit(t testing.TB, commit string) {
	t.Helper()
	if exec.CommandContext(t.Context(), RequireTool(t, "git"), "-C", Root(t), "cat-file", "-e", commit+"^{commit}").Run() != nil {
		Missing(t, "commit "+commit, "use a full clone (git fetch --unshallow)")
	}
}

// RequireShared returns the path of a file or directory in the directory "shared" beside the
// checkout. The name is slash-separated, as "vectors/mls". The test is skipped in a checkout without any
// vectors, even with CI=true, and fails if only this one is missing.
func RequireShared(t testing.TB, name string) string {
	t.Helper()
	return requireFileIn(t, filepath.Join(Root(t), "..", "shared"), name)
}

func requireFileIn(t testing.TB, shared, name string) string {
	t.Helper()
	path := filepath.Join(shared, name)
	if _, err := os.Stat(path); err != nil {
		remedy := "put it beside the checkout"
		if source, ok := vectorSources[name]; ok {
			remedy = "copy the directory test-vectors of " + source + " there"
		}
		if _, err := os.Stat(filepath.Join(shared, "vectors")); err == nil {
			t.Fatalf("needs ../shared/%s: %s", name, remedy)
		}
		t.Skipf("needs ../shared/%s: %s", name, remedy)
	}
	return path
}

// vectorSources names the publishers of the working groups' test vectors.
var vectorSources = map[string]string{
	"vectors/mls":    "github.com/mlswg/mls-implementations",
	"vectors/sframe": "github.com/sframe-wg/sframe",
}

// packageDir is read before a test can change the working directory.
var packageDir, _ = os.Getwd()

// Root returns the absolute path of the repository.
func Root(t testing.TB) string {
	t.Helper()
	for dir := packageDir; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatalf("no go.mod in or above %q", packageDir)
	return ""
}
