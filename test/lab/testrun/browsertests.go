package main

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// The browser tests of a feature lie in the directory of web/e2e that has its name. A test uses that
// feature, those that it names, and those of the scripts that it imports. A source directory of the
// same name selects the tests that use the feature, and any other selects all.

// A featureSet has names of directories of web/e2e.
type featureSet map[string]bool

// webNames are the directories of the web client whose feature has another name.
var webNames = map[string]string{"messages": "messaging", "telephone": "sip"}

var (
	scriptImport = regexp.MustCompile(`['"](\.\.?/[\w./-]+\.(?:mjs|ts))['"]`)
	// nameMention matches a command, a section of the configuration, or a segment of a URL's path.
	nameMention = regexp.MustCompile(`['"\[/]([a-z]+)\b`)
	// fileList matches a list in suites.mjs: a suite, or the constant exclusive.
	fileList = regexp.MustCompile(`(?m)^(?:  (\w+):|export const exclusive =) \[([^\]]*)\]`)
	testFile = regexp.MustCompile(`[\w-]+\.test\.(?:mjs|ts)`)
)

func (t *tree) addBrowserFiles(root fs.FS) error {
	return fs.WalkDir(root, path.Clean(browserDirectory), func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{"node_modules", "testdata", "out"}, entry.Name()):
			return fs.SkipDir
		case path.Ext(name) != ".mjs" && path.Ext(name) != ".ts":
			return nil
		}
		text, err := fs.ReadFile(root, name)
		t.addScript(name, string(text))
		return err
	})
}

func (t *tree) addScript(name, text string) {
	t.imports[name] = nil
	for _, match := range scriptImport.FindAllStringSubmatch(text, -1) {
		t.imports[name] = append(t.imports[name], path.Join(path.Dir(name), match[1]))
	}
	if isBrowserTest(name) {
		t.units[name] = &unit{name: name, source: text}
	}
	dir, _, isInDirectory := strings.Cut(strings.TrimPrefix(name, browserDirectory), "/")
	if !isInDirectory || isWithin(name, browserLab) {
		return
	}
	t.features[name] = featureSet{dir: true}
	for _, match := range nameMention.FindAllStringSubmatch(text, -1) {
		t.features[name][match[1]] = true
	}
}

// findFeatures returns those names of source directories that web/e2e has too.
func (t *tree) findFeatures(dirs ...string) (features []string) {
	for _, dir := range dirs {
		if name, ok := webNames[dir]; ok {
			dir = name
		}
		for script := range t.features {
			if isWithin(script, browserDirectory+dir) {
				features = append(features, dir)
				break
			}
		}
	}
	return features
}

// usesAny reports whether a browser test uses one of the features. No feature stands for the core,
// which every test uses.
func (t *tree) usesAny(u *unit, features []string) bool {
	for script := range t.findDependencies(u.name) {
		if slices.ContainsFunc(features, func(name string) bool { return t.features[script][name] }) {
			return true
		}
	}
	return len(features) == 0
}

// readSuiteTable reads suites.mjs as text, because Node.js may not be installed yet.
func (t *tree) readSuiteTable(root fs.FS) error {
	table, err := fs.ReadFile(root, suiteTable)
	if err != nil {
		return err
	}
	byBaseName := map[string]*unit{}
	for name, u := range t.units {
		if !u.isBrowserFile() {
			continue
		}
		if other := byBaseName[path.Base(name)]; other != nil {
			return fmt.Errorf("rename %s or %s, because %s lists files by their base names", name, other.name, suiteTable)
		}
		byBaseName[path.Base(name)] = u
	}
	for _, list := range fileList.FindAllStringSubmatch(string(table), -1) {
		for _, name := range testFile.FindAllString(list[2], -1) {
			switch u := byBaseName[name]; {
			case u == nil:
				return fmt.Errorf("%s lists %s, which does not exist", suiteTable, name)
			case list[1] == "":
				u.exclusive = true
			default:
				u.suites = append(u.suites, list[1])
			}
		}
	}
	for _, u := range byBaseName {
		if len(u.suites) == 0 {
			return fmt.Errorf("add %s to a suite in %s", u.name, suiteTable)
		}
	}
	return nil
}
