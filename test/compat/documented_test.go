package compat

import (
	"errors"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

var goBlock = regexp.MustCompile("(?ms)^ *```go\n(.*?)^ *```")

// TestDocumentedProgramsCompile type-checks the last release's examples, and the Go blocks of its manual,
// against the current packages.
func TestDocumentedProgramsCompile(t *testing.T) {
	t.Parallel()
	sources(t)
	suite.RequireCommit(t, string(lastRelease))
	git := func(args ...string) string { return must.Get(command(*tree, "git", args...))(t) }
	programs := map[string]string{}
	for name := range strings.FieldsSeq(git("ls-tree", "-r", "--name-only", string(lastRelease))) {
		if path.Base(name) == "example_test.go" || name == "cmd/examplebot/main.go" || name == "client/messaging/echobot/main.go" {
			programs[name] = git("show", string(lastRelease)+":"+name)
		}
	}
	for match := range strings.FieldsSeq(git("grep", "-l", "^ *```go", string(lastRelease), "--", "*.md")) {
		// The page's file in testdata/documented declares what its blocks take for granted.
		program := readFile(t, "testdata", "documented", strings.TrimSuffix(path.Base(match), ".md")+".go.txt")
		for i, block := range goBlock.FindAllStringSubmatch(git("show", match), -1) {
			if strings.HasPrefix(block[1], "package ") {
				programs[match+"#"+strconv.Itoa(i)] = block[1]
			} else {
				program += "\nfunc _() {\n" + block[1] + "}\n"
			}
		}
		programs[match] = program
	}
	programs["names in the text"] = readFile(t, "testdata", "documented", "prose.go.txt")
	for _, err := range checkPrograms(t, programs) {
		t.Error(err)
	}
}

func TestABrokenProgramIsFound(t *testing.T) {
	sources(t)
	const program = "package p\nimport \"github.com/sotto-edge/sotto/perc/srtp\"\nfunc _() { unused := 1; srtp.NoSuchName() }"
	if errs := checkPrograms(t, map[string]string{"p": program}); len(errs) != 1 || !strings.Contains(errs[0].Error(), "NoSuchName") {
		t.Errorf("errors: %v", errs)
	}
}

// checkPrograms returns the type errors in programs of one file each. A block of the manual may leave a
// variable unused.
func checkPrograms(t *testing.T, programs map[string]string) (errs []error) {
	positions := token.NewFileSet()
	var files []*ast.File
	var imports []string
	for name, text := range programs {
		file := must.Get(parser.ParseFile(positions, name, text, parser.SkipObjectResolution))(t)
		files = append(files, file)
		for _, spec := range file.Imports {
			pkg := must.Get(strconv.Unquote(spec.Path.Value))(t)
			if imports = append(imports, pkg); slices.Contains(strings.Split(pkg, "/"), "internal") {
				errs = append(errs, fmt.Errorf("%s imports %s", name, pkg))
			}
		}
	}
	exports := map[string]string{}
	for line := range strings.Lines(must.Get(command(*tree, "go", append([]string{"list", "-export", "-f", "{{.ImportPath}} {{.Export}}"}, imports...)...))(t)) {
		pkg, file, _ := strings.Cut(strings.TrimSpace(line), " ")
		exports[pkg] = filepath.Clean(file)
	}
	config := types.Config{
		Importer: importer.ForCompiler(positions, "gc", func(pkg string) (io.ReadCloser, error) { return os.Open(exports[pkg]) }),
		Error: func(err error) {
			if e, ok := errors.AsType[types.Error](err); !ok || !strings.Contains(e.Msg, "declared and not used") {
				errs = append(errs, err)
			}
		},
	}
	for _, file := range files {
		_, _ = config.Check("program", positions, []*ast.File{file}, nil) // config.Error has the errors
	}
	return errs
}
