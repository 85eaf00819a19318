package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
)

const (
	modulePrefix     = "github.com/sotto-edge/sotto/"
	browserDirectory = "web/e2e/"
	browserLab       = browserDirectory + "lab"
	suiteTable       = browserDirectory + "suites.mjs"
)

// A unit is a Go package with tests, or a file of browser tests.
type unit struct {
	name      string // its path
	source    string // of its tests
	suites    []string
	imports   []string // of its tests: packages of this module, or files of web/e2e
	exclusive bool
}

func (u *unit) isBrowserFile() bool        { return isBrowserTest(u.name) }
func (u *unit) isEndToEnd() bool           { return isEndToEndPackage(u.name) }
func (u *unit) isInSuite(name string) bool { return slices.Contains(u.suites, name) }

func isEndToEndPackage(dir string) bool { return isWithin(dir, "test") && !isWithin(dir, "test/lab") }

// isBrowserTest reports whether a path is a file of browser tests. Vitest runs the lab's own tests.
func isBrowserTest(name string) bool {
	return testFile.MatchString(name) && isWithin(name, path.Clean(browserDirectory)) && !isWithin(name, browserLab)
}

func isGoPackage(unit string) bool {
	return !isBrowserTest(unit) && !strings.HasPrefix(unit, "make ")
}

// tree describes the tests of the repository.
type tree struct {
	units    map[string]*unit
	imports  map[string][]string   // of each package without its tests, and of each file of web/e2e
	programs []string              // the main packages
	features map[string]featureSet // of each file of web/e2e, without those of its imports
}

// listedPackage is a package in the output of `go list`.
type listedPackage struct {
	ImportPath, Name                   string
	Imports, TestImports, XTestImports []string
	TestGoFiles, XTestGoFiles          []string
}

// suiteMention matches a constant of package suite, whose value is its name in lower case.
var suiteMention = regexp.MustCompile(`\bsuite\.([A-Z]\w*)[,)}]`)

func loadTree() (*tree, error) {
	out, err := readOutput(goProgram, "list", "-e", "-json=ImportPath,Name,Imports,TestImports,XTestImports,TestGoFiles,XTestGoFiles", "./...")
	if err != nil {
		return nil, err
	}
	var packages []listedPackage
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		packages = append(packages, p)
	}
	return newTree(os.DirFS("."), packages)
}

func newTree(root fs.FS, packages []listedPackage) (*tree, error) {
	t := &tree{units: map[string]*unit{}, imports: map[string][]string{}, features: map[string]featureSet{}}
	for _, p := range packages {
		if err := t.addPackage(root, p); err != nil {
			return nil, err
		}
	}
	if err := t.addBrowserFiles(root); err != nil {
		return nil, err
	}
	return t, t.readSuiteTable(root)
}

func (t *tree) addPackage(root fs.FS, p listedPackage) error {
	u := &unit{name: strings.TrimPrefix(p.ImportPath, modulePrefix), imports: filterOwnPackages(slices.Concat(p.TestImports, p.XTestImports))}
	t.imports[u.name] = filterOwnPackages(p.Imports)
	if p.Name == "main" {
		t.programs = append(t.programs, u.name)
	}
	for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
		text, err := fs.ReadFile(root, path.Join(u.name, name))
		if err != nil {
			return err
		}
		t.units[u.name] = u
		u.source += string(text)
	}
	if slices.Contains(u.imports, "test/lab/suite") {
		for _, match := range suiteMention.FindAllStringSubmatch(u.source, -1) {
			if match[1] != "Name" {
				u.suites = append(u.suites, strings.ToLower(match[1]))
			}
		}
	}
	return nil
}

func filterOwnPackages(imports []string) (dirs []string) {
	for _, name := range imports {
		if dir, ok := strings.CutPrefix(name, modulePrefix); ok {
			dirs = append(dirs, dir)
		}
	}
	return dirs
}

// listUnits returns the longest units first. The size of their tests stands in for their duration.
func (t *tree) listUnits() []*unit {
	return slices.SortedFunc(maps.Values(t.units), func(a, b *unit) int {
		return cmp.Or(len(b.source)-len(a.source), strings.Compare(a.name, b.name))
	})
}

// hasLongTests reports whether -short or a missing tool can shorten the tests of a package. Tests skip
// only through package suite or testing.Short, which archtest.Skips enforces.
func (t *tree) hasLongTests(u *unit) bool {
	dependencies := t.findDependencies(append([]string{u.name}, u.imports...)...)
	return dependencies["test/lab/suite"] || strings.Contains(u.source, "testing.Short")
}

// findDependencies returns the given packages or files, and all that they import.
func (t *tree) findDependencies(names ...string) map[string]bool {
	found := map[string]bool{}
	for queue := slices.Clone(names); len(queue) > 0; queue = queue[1:] {
		if !found[queue[0]] {
			found[queue[0]] = true
			queue = append(queue, t.imports[queue[0]]...)
		}
	}
	return found
}
