package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestCacheAnswersInAnotherClone(t *testing.T) {
	suite.SkipIfShort(t)
	program, parent := suite.RequireTool(t, "go"), filepath.Join(t.TempDir(), "copy")
	isCached := func(input string) bool {
		t.Chdir(t.TempDir())
		files := map[string]string{"go.mod": "module example\n", "testdata/input": input, "example_test.go": `package example
import ("os"; "testing")
func TestInput(t *testing.T) { os.ReadDir("testdata"); os.ReadFile("testdata/input") }
`}
		must.Succeed(t, os.Mkdir("testdata", 0o700))
		names := []string{"deleted"}
		for name, content := range files {
			must.Succeed(t, os.WriteFile(name, []byte(content), 0o600))
			names = append(names, name)
		}
		c := must.Get(copyTree(names, parent))(t)
		defer func() { must.Succeed(t, c.remove()) }()
		cmd := exec.CommandContext(t.Context(), program, "test", "-vet=off", ".")
		cmd.Dir = c.dir
		return strings.Contains(string(must.Get(cmd.Output())(t)), "(cached)")
	}
	if got := []bool{isCached("a"), isCached("a"), isCached("b")}; !slices.Equal(got, []bool{false, true, false}) {
		t.Errorf("cached in a first clone, in a second one, and after a change of the same size: %v", got)
	}
}
