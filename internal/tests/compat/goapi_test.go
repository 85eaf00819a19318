package compat

import (
	"crypto/sha256"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/compatlist"
	"github.com/sotto-edge/sotto/internal/lab/suite"
	"github.com/sotto-edge/sotto/internal/tests/archtest"
)

// extensionChange matches the line of apidiff about an extension field; see isReleasedField.
var extensionChange = regexp.MustCompile(`(?m)^- \S+\.Internal: (changed from struct\{|removed).*$`)

// announcedRemoval matches the lines about fields whose removal is an upgrade step in the changelog.
var announcedRemoval = regexp.MustCompile(`(?m)^- \S*\b(Config\.AskConsent|Records\.Warning|ExportSummary\.Warning): removed$`)

// TestAPIDiff compares the importable packages with those of each release.
func TestAPIDiff(t *testing.T) {
	suite.Require(t, suite.Compat)
	sources(t)
	apidiff, current := filepath.Join(scratch, "apidiff"), filepath.Join(scratch, "current.export")
	forEachRelease(t, releases[0], func(t *testing.T, r release) {
		source := r.extractSource(t)
		buildOnce(t, apidiff, func(output string) error {
			return buildProgram("testdata/apidiff", "golang.org/x/exp/cmd/apidiff", output)
		})
		exportAPI := func(dir, file string) string {
			return buildOnce(t, file, func(output string) error {
				_, err := command(dir, apidiff, "-m", "-w", output, archtest.Module)
				return err
			})
		}
		// The format of an export depends on the versions of apidiff and Go.
		tools := sha256.Sum256([]byte(readFile(t, "testdata/apidiff/go.mod") + runtime.Version()))
		released := exportAPI(source, r.cachePath(fmt.Sprintf("api-%x.export", tools[:4])))
		report := run(t, apidiff, "-m", "-incompatible", released, exportAPI(*tree, current))
		if report = strings.TrimSpace(announcedRemoval.ReplaceAllString(extensionChange.ReplaceAllString(report, ""), "")); report != "" {
			t.Errorf("incompatible with %s:\n%s", r, report)
		}
	})
}

// loadPackages returns the type information of the importable packages.
func loadPackages(t *testing.T) []*types.Package {
	t.Helper()
	importable := map[string]bool{}
	for _, f := range sources(t) {
		if !f.Test && f.AST.Name.Name != "main" && !isInternal(f.Dir) {
			importable[archtest.Module+"/"+f.Dir] = true
		}
	}
	paths := slices.Sorted(maps.Keys(importable))
	listed, err := command(*tree, "go", append([]string{"list", "-export", "-f", "{{.Export}}"}, paths...)...)
	if err != nil {
		t.Fatal(err)
	}
	exports := strings.Split(listed, "\n")
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[slices.Index(paths, path)])
	})
	packages := make([]*types.Package, len(paths))
	for i, path := range paths {
		if packages[i], err = imports.Import(path); err != nil {
			t.Fatal(err)
		}
	}
	return packages
}

func isInternal(path string) bool { return slices.Contains(strings.Split(path, "/"), "internal") }

// listExported returns the exported names of packages, by their path within the module and their name.
func listExported(packages []*types.Package) map[string]types.Object {
	objects := map[string]types.Object{}
	for _, pkg := range packages {
		for _, name := range pkg.Scope().Names() {
			if object := pkg.Scope().Lookup(name); object.Exported() {
				objects[qualify(object)] = object
			}
		}
	}
	return objects
}

func qualify(object types.Object) string {
	return strings.TrimPrefix(object.Pkg().Path(), archtest.Module+"/") + "." + object.Name()
}

// TestGoNames extends the protection of TestAPIDiff to what was added since the last release in the
// list, and to the JSON and TOML names of struct fields, which apidiff ignores.
func TestGoNames(t *testing.T) {
	t.Parallel()
	exported := listExported(loadPackages(t))
	var current []string
	for name, object := range exported {
		current = append(current, describeObject(name, object)...)
	}
	compatlist.Check(t, "go.txt", current, nil)
	t.Run("no further internal types", func(t *testing.T) { checkInternalTypes(t, exported) })
}

// describeObject returns the list entries of one exported name.
func describeObject(name string, object types.Object) []string {
	switch object := object.(type) {
	case *types.Const:
		return []string{name + " const " + object.Val().ExactString()}
	case *types.Var:
		return []string{name + " var " + formatType(object.Type())}
	case *types.Func:
		return []string{name + " " + formatType(object.Type())}
	}
	out := []string{name + " type"}
	for _, receiver := range []types.Type{object.Type(), types.NewPointer(object.Type())} {
		for method := range types.NewMethodSet(receiver).Methods() {
			if m := method.Obj(); m.Exported() {
				out = append(out, name+"."+m.Name()+" "+formatType(m.Type()))
			}
		}
	}
	s, _ := object.Type().Underlying().(*types.Struct)
	for i := 0; s != nil && i < s.NumFields(); i++ {
		if f := s.Field(i); isReleasedField(f) {
			entry := name + "." + f.Name() + " field " + formatType(f.Type())
			for _, format := range []string{"json", "toml"} {
				if key, _, _ := strings.Cut(reflect.StructTag(s.Tag(i)).Get(format), ","); key != "" {
					entry += " " + format + ":" + key
				}
			}
			out = append(out, entry)
		}
	}
	return out
}

var (
	qualifier = regexp.MustCompile(`[\w./-]+\.(\w)`)
	structTag = regexp.MustCompile(` "(?:[^"\\]|\\.)*"`)
)

// formatType prints a type without parameter names, struct tags and package paths, so that a type
// can move to another package behind an alias.
func formatType(t types.Type) string {
	signature, ok := t.(*types.Signature)
	if !ok {
		return qualifier.ReplaceAllString(structTag.ReplaceAllString(t.String(), ""), "$1")
	}
	tuple := func(vars *types.Tuple) string {
		var out []string
		for v := range vars.Variables() {
			out = append(out, formatType(v.Type()))
		}
		return strings.Join(out, ", ")
	}
	params := tuple(signature.Params())
	if signature.Variadic() {
		params += "..."
	}
	return strings.TrimSpace(fmt.Sprintf("func(%s) %s", params, tuple(signature.Results())))
}
