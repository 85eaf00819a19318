//go:build linux

package installtest

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/netns"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	// distVariable names a directory that `make dist` has filled. If it is unset, TestMain builds one.
	distVariable = "TEST_DIST"
	checkout     = "../.."

	previousRelease = "bf7ea736"
	previousBinary  = checkout + "/.tools/releases/" + previousRelease + "/sotto" // shared with the compatibility tests

	// releaseWithPlainState is 1.1.0, whose setup writes the secrets of the kit to the disk.
	releaseWithPlainState = "d2f72762"
	// lastRelease is 1.3.0, the only one whose clusters upgrade while they run.
	lastRelease = "ce460697"
)

func locateRelease(commit string) string { return checkout + "/.tools/releases/" + commit + "/sotto" }

func locateEarlierEdge() string { return locateRelease(releaseWithPlainState) + "-edge" }

func locateLastPackage() string { return locateRelease(lastRelease) + ".deb" }

func TestMain(m *testing.M) {
	flag.Parse()
	if netns.Inside() {
		if _, err := netns.Enter(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	} else if !testing.Short() && (suite.Selected(suite.Operations) || suite.Selected(suite.Drill) || suite.Selected(suite.Kernels)) && netns.Possible() == nil {
		if err := buildAndRunInNamespace(); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	storetest.Main(m)
}

// buildAndRunInNamespace builds the release, which may download modules, and then runs the tests in a
// network namespace, where the well-known ports are free.
func buildAndRunInNamespace() error {
	if os.Getenv(distVariable) == "" {
		dir, err := os.MkdirTemp("", "sotto-release-")
		if err != nil {
			return err
		}
		defer os.RemoveAll(dir)
		if err := errors.Join(buildRelease(dir), os.Setenv(distVariable, dir)); err != nil {
			return err
		}
	}
	for _, binary := range []string{previousBinary, locateRelease(releaseWithPlainState), locateEarlierEdge()} {
		if _, err := os.Stat(binary); err != nil && suite.Selected(suite.Operations) {
			if err := buildEarlierRelease(binary); err != nil {
				fmt.Fprintln(os.Stderr, err) // only the test that needs it fails
			}
		}
	}
	if _, err := os.Stat(locateLastPackage()); err != nil && suite.Selected(suite.Operations) {
		if err := buildEarlierPackage(locateLastPackage()); err != nil {
			fmt.Fprintln(os.Stderr, err) // only the test that needs it fails
		}
	}
	_, err := netns.Enter()
	return err
}

// buildEarlierPackage builds a package whose path ends in COMMIT/sotto.deb, with the units and scripts of that commit.
func buildEarlierPackage(deb string) error {
	binary, err := filepath.Abs(strings.TrimSuffix(deb, ".deb"))
	if _, missing := os.Stat(binary); err == nil && missing != nil {
		err = buildEarlierRelease(binary)
	}
	if err != nil {
		return err
	}
	_, err = tryRun(exec.Command("sh", "-ec", `source=$(mktemp -d); trap 'rm -rf "$source"' EXIT
		git clone --quiet --shared --no-checkout "$1" "$source"; git -C "$source" checkout --quiet "$2"
		go run -C "$source/deploy/dist" . -binary "$3" -out "$source/dist"
		cp "$source"/dist/sotto_*.deb "$3.deb.$$"; mv "$3.deb.$$" "$3.deb"`, "-", checkout, filepath.Base(filepath.Dir(binary)), binary))
	return err
}

// buildEarlierRelease builds a binary whose path ends in COMMIT/PROGRAM.
func buildEarlierRelease(binary string) error {
	_, err := tryRun(exec.Command("sh", "-ec", `source=$(mktemp -d); trap 'rm -r "$source"' EXIT
		git -C "$1" archive "$2" | tar x -C "$source"
		CGO_ENABLED=0 go build -C "$source" -o sotto "./cmd/${3##*/}"
		install -D "$source/sotto" "$3.$$"; mv "$3.$$" "$3"`, "-", checkout, filepath.Base(filepath.Dir(binary)), binary))
	return err
}

func buildRelease(dir string) error {
	_, err := tryRun(exec.Command("go", "run", "-C", checkout+"/deploy/dist", ".", "-arch", runtime.GOARCH, "-client-os", "linux", "-out", dir))
	return err
}

// requireRelease skips the test unless TestMain has built the release and the programs are installed.
func requireRelease(t *testing.T, programs ...string) {
	t.Helper()
	if !netns.Inside() {
		suite.Missing(t, "network namespaces", "run the tests as root")
	}
	for _, program := range programs {
		suite.RequireTool(t, program)
	}
}

// findArtifact returns the file of the release whose name ends in suffix. It skips the test unless
// the suite is selected and the programs are installed.
func findArtifact(t *testing.T, suffix string, programs ...string) string {
	t.Helper()
	suite.Require(t, suite.Operations)
	requireRelease(t, programs...)
	files := must.Get(filepath.Glob(filepath.Join(os.Getenv(distVariable), "*"+suffix)))(t)
	files = slices.DeleteFunc(files, func(file string) bool { // those of the smaller programs must be asked for by name
		return slices.ContainsFunc([]string{"sotto-turn_", "sotto-edge_"}, func(prefix string) bool {
			return strings.HasPrefix(filepath.Base(file), prefix) && !strings.HasPrefix(suffix, prefix)
		})
	})
	if len(files) != 1 {
		t.Fatalf("files that end in %s: %q", suffix, files)
	}
	return files[0]
}

// tryRun returns a command's standard output and error, which a failure includes.
func tryRun(cmd *exec.Cmd) (string, error) {
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func run(t testing.TB, name string, args ...string) string {
	t.Helper()
	return must.Get(tryRun(exec.CommandContext(must.Context(t), name, args...)))(t)
}

// contains returns an error unless text contains every part.
func contains(text string, parts ...string) error {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return fmt.Errorf("%q is missing from:\n%s", part, text)
		}
	}
	return nil
}

func writeFile(t testing.TB, path, content string, mode os.FileMode) {
	t.Helper()
	must.Succeed(t, errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(content), mode)))
}

// readBlock returns the code block of a page of the manual that contains marker.
func readBlock(t testing.TB, page, marker string) string {
	t.Helper()
	parts := strings.Split(string(must.Get(os.ReadFile(filepath.Join(checkout, "docs", page)))(t)), "```")
	for i := 1; i < len(parts); i += 2 {
		if _, code, _ := strings.Cut(parts[i], "\n"); strings.Contains(code, marker) {
			return code
		}
	}
	t.Fatalf("docs/%s has no code block with %q", page, marker)
	return ""
}
