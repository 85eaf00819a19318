package main

import (
	"path"
	"slices"
	"strings"
)

// An area maps features to the end-to-end tests in Go that use them. Those tests reach the
// sources through the binary, so no import shows the connection.
type area struct {
	dirs  []string
	tests []string // suites, and the base names of packages
}

// featureAreas are the features outside the core. A change to any other package
// of a program selects every end-to-end test.
var featureAreas = []area{
	{[]string{"sip"}, []string{"sip", "bridgetest", "benchtest", "drill", "chaos"}},
	{[]string{"messaging"}, []string{"messaging", "services", "integration", "access", "benchtest", "drill", "chaos"}},
	{[]string{"identity"}, []string{"identity", "access", "integration", "keys", "operations", "chaos"}},
	{[]string{"recording"}, []string{"media", "encoders", "e2ee", "captionertest", "clustertest", "drill"}},
	{[]string{"backups", "setup"}, []string{"appliance", "operations", "drill", "killtest"}},
	{[]string{"localclient"}, []string{"egresstest", "installtest"}},
}

// toolingPaths decide how tests are run, and not what they find.
var toolingPaths = []string{
	"Makefile", ".ci", ".gitignore", "LICENSE", "scripts", suiteTable, browserDirectory + "run.mjs", browserDirectory + "reporter.mjs",
	"test/lab/testrun", "test/lab/isolate", "test/lab/lint", "test/archtest/sizereport",
}

// impact collects what a set of changed files can affect.
type impact struct {
	*tree
	affected map[string]bool // the names of units
	imported map[string]bool // the changed packages, and files of web/e2e
}

// findAffected returns the units whose results a change to the files can alter.
func (t *tree) findAffected(paths []string) map[string]bool {
	m := impact{t, map[string]bool{}, map[string]bool{}}
	// web/dist follows from the sources, which say more about what has changed.
	hasWebSource := slices.ContainsFunc(paths, func(name string) bool { return isWithin(name, "web/src", "web/sdk") })
	for _, name := range paths {
		m.affected["test/archtest"] = true // reads every file
		if hasWebSource && isWithin(name, "web/dist") {
			m.affected["web"] = true
		} else {
			m.addFile(name)
		}
	}
	linked := t.findDependencies(t.programs...)
	for name := range m.imported {
		if linked[name] && !isWithin(name, toolingPaths...) && !isWithin(name, "test/archtest") {
			m.addLinkedPackage(name)
		}
	}
	m.addUnits(func(u *unit) bool {
		for name := range t.findDependencies(append([]string{u.name}, u.imports...)...) {
			if m.imported[name] {
				return true
			}
		}
		return false
	})
	return m.affected
}

func (m impact) addFile(name string) {
	pkg := m.findPackage(name)
	_, isScript := m.imports[name]
	switch {
	case strings.HasSuffix(name, ".md") || isWithin(name, "docs"): // tests read the manual
		m.addUnits(func(u *unit) bool {
			return strings.Contains(u.source, path.Base(name)) || strings.Contains(u.source, "docs/*")
		})
		m.affected["test/compat"] = m.affected["test/compat"] || isWithin(name, "docs/reference")
	case isWithin(name, toolingPaths...) && (pkg == "" || pkg == "web"):
	case isWithin(name, browserLab) && testFile.MatchString(name):
		m.affected["make web"] = true
	case isScript:
		m.affected["make web"] = true // lints it and checks its types
		m.imported[name] = true
	case isWithin(name, "web/e2e"):
		if !isBrowserTest(name) { // a deleted test affects no other
			m.addUnits((*unit).isBrowserFile)
		}
	case isWithin(name, "web") && !strings.HasSuffix(name, ".go"):
		m.addWebFile(name)
	case isWithin(name, "bench/mediasoup"):
		m.affected["bench/sfu"], m.affected["make web"] = true, true
	case isWithin(name, "deploy"):
		m.addUnits(func(u *unit) bool { return u.isInSuite("operations") || strings.Contains(u.source, "deploy") })
	case pkg == "": // such as go.mod
		m.addUnits(func(*unit) bool { return true })
		m.affected["make cross"] = true
	case strings.HasSuffix(name, "_test.go"):
		m.affected[pkg] = true
	case strings.Contains(name, "/testdata/"): // the web client's tests share vectors with Go's
		m.affected[pkg], m.affected["make web"] = true, true
	default:
		m.imported[pkg] = true
	}
}

// findPackage returns the innermost package that contains a file, or "".
func (t *tree) findPackage(name string) string {
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if _, ok := t.imports[dir]; ok {
			return dir
		}
	}
	return ""
}

func (m impact) addWebFile(name string) {
	m.affected["make web"] = true
	if strings.HasSuffix(name, ".test.ts") {
		return
	}
	m.affected["test/compat"] = true // the names of the SDK
	m.affected["web"] = true
	features := m.findFeatures(strings.Split(path.Dir(name), "/")...)
	m.addUnits(func(u *unit) bool { return u.isBrowserFile() && (u.isInSuite("screens") || m.usesAny(u, features)) })
}

// addLinkedPackage adds the tests that reach a package through a program.
func (m impact) addLinkedPackage(name string) {
	m.affected["make cross"] = true
	m.affected["test/compat"] = true
	m.affected["test/smoketest"] = true
	var feature string
	if isWithin(name, "feature") {
		feature = strings.Split(name, "/")[1]
	}
	features := m.findFeatures(feature)
	a, isMapped := findArea(feature)
	m.addUnits(func(u *unit) bool {
		if u.isBrowserFile() {
			return m.usesAny(u, features)
		}
		startsProgram := u.isEndToEnd() || strings.Contains(u.source, `"os/exec"`) || m.findDependencies(u.imports...)["test/lab"]
		return startsProgram && (!isMapped || a.includes(u))
	})
}

func (m impact) addUnits(isAffected func(*unit) bool) {
	for _, u := range m.units {
		if !m.affected[u.name] && isAffected(u) {
			m.affected[u.name] = true
		}
	}
}

func findArea(feature string) (_ area, found bool) {
	for _, a := range featureAreas {
		if slices.Contains(a.dirs, feature) {
			return a, true
		}
	}
	return area{}, false
}

func (a area) includes(u *unit) bool {
	return slices.ContainsFunc(a.tests, func(name string) bool { return name == path.Base(u.name) || u.isInSuite(name) })
}

// isWithin reports whether a path is one of the given ones, or lies below one.
func isWithin(name string, parents ...string) bool {
	return slices.ContainsFunc(parents, func(parent string) bool { return name == parent || strings.HasPrefix(name, parent+"/") })
}
