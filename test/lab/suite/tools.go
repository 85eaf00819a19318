package suite

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

//go:embed tools.txt
var toolTable string

// tool is a row of tools.txt.
type tool struct {
	name   string
	suites []string
	path   string // empty for a program in PATH
}

// RequireTool returns the path of a program or file that tools.txt lists, or calls [Missing].
//
// The test fails if the tool is not listed, or if only suites that are not selected install
// it, even where it happens to be present: on a new machine, such a test would never run.
// With SOTTO_SUITE=ci, it is skipped unless `make ci` installs the tool.
func RequireTool(t testing.TB, name string) string {
	t.Helper()
	row, ok := lookUpTool(name)
	if !ok {
		t.Fatalf("%s is not listed in test/lab/suite/tools.txt", name)
	}
	remedy := "run scripts/deps.sh"
	if !slices.Contains(row.suites, "ci") && !slices.Contains(row.suites, "base") {
		_, isBenchmark := t.(*testing.B)
		if !isBenchmark && !slices.ContainsFunc(row.suites, func(s string) bool { return Selected(Name(s)) }) {
			t.Fatalf("only the suites %v install %s: call suite.Require with one of them first", row.suites, name)
		}
		remedy += " " + row.suites[0]
	}
	if Selected("ci") && !slices.Contains(row.suites, "ci") {
		t.Skipf("runs in `make test-all`, which installs %s", name)
	}
	path, ok := row.findPath(t)
	if !ok {
		Missing(t, name, remedy)
	}
	return path
}

func lookUpTool(name string) (tool, bool) {
	for line := range strings.Lines(toolTable) {
		if fields := strings.Fields(line); len(fields) >= 3 && fields[0] == name {
			return tool{name: name, suites: strings.Split(fields[1], ","), path: strings.Join(fields[3:], "")}, true
		}
	}
	return tool{}, false
}

func (row tool) findPath(t testing.TB) (path string, found bool) {
	if row.path == "" {
		for _, candidate := range []string{row.name, "/usr/sbin/" + row.name} {
			if path, err := exec.LookPath(candidate); err == nil {
				return path, true
			}
		}
		return "", false
	}
	if path = row.path; !filepath.IsAbs(path) {
		path = filepath.Join(Root(t), path)
	}
	_, err := os.Stat(path)
	return path, err == nil
}
