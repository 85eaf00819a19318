package archtest

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

var (
	markdownLink    = regexp.MustCompile(`\]\(([^)\s]+)\)`)
	markdownHeading = regexp.MustCompile(`(?m)^#+ (.+)$`)
	fencedCode      = regexp.MustCompile("(?ms)^ *```.*?^ *```")
	notInAnchor     = regexp.MustCompile(`[^\pL\pN _-]`)
	// citedDoc does not match the tail of a URL or of a longer path.
	citedDoc = regexp.MustCompile(`(?:^|[^\w/.-])(?:\.\./)*(docs/[\w/.-]*\w(?:#[\w-]+)?)`)

	unscannedDirs = []string{".git", ".tools", "bin", "dist", "node_modules", "out", "testdata"}
	citingExts    = []string{"", ".c", ".css", ".go", ".h", ".html", ".json", ".md", ".mjs", ".sh", ".ts"}
)

func TestDocumentationLinksOfRepository(t *testing.T) {
	report(t, checkDocumentationLinks(t, os.DirFS(root)))
}

func TestDocumentationLinks(t *testing.T) {
	const docs = "docs" + "/" // split so that the check of the repository does not see these paths
	tree := fstest.MapFS{}
	for name, text := range map[string]string{
		docs + "a.md": "# A\n## 2. `POST /x`\n[ok](#2-post-x) [ok](../main.go) [ok](https://example.org)\n" +
			"![ok](img/used.png) [gone](b.md) [gone](a.md#b)\n```\n# b\n[code](c.md)\n```\n",
		docs + "img/used.png":   "",
		docs + "img/unused.png": "",
		"main.go":               "// See " + docs + "a.md, https://example.org/" + docs + "x and\n// " + docs + "b.md.\n",
	} {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	want := []Finding{
		{docs + "a.md", 4, docs + "b.md does not exist"},
		{docs + "a.md", 4, docs + "a.md has no heading #b"},
		{"main.go", 2, docs + "b.md does not exist"},
		{docs + "img/unused.png", 0, "no page uses this image"},
	}
	if diff := cmp.Diff(want, checkDocumentationLinks(t, tree)); diff != "" {
		t.Errorf("findings (-want +got):\n%s", diff)
	}
}

// checkDocumentationLinks reports relative Markdown links and cited documentation paths that do not
// resolve, and images of the manual that no page links to.
func checkDocumentationLinks(t *testing.T, tree fs.FS) []Finding {
	t.Helper()
	var findings []Finding
	linked, anchors := map[string]bool{}, map[string][]string{}
	err := fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains(unscannedDirs, entry.Name()):
			return fs.SkipDir
		case !entry.Type().IsRegular() || !slices.Contains(citingExts, path.Ext(name)):
			return nil
		}
		text, err := readText(tree, name)
		if err != nil || strings.ContainsRune(text, 0) { // a binary without an extension
			return err
		}
		for i, line := range strings.Split(text, "\n") {
			for _, target := range findTargets(name, line) {
				linked[target] = linked[target] || path.Ext(name) == ".md"
				if err := resolveTarget(tree, anchors, target); err != nil {
					findings = append(findings, Finding{name, i + 1, err.Error()})
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	images, err := fs.Glob(tree, "docs/img/*")
	if err != nil {
		t.Fatal(err)
	}
	for _, image := range images {
		if !linked[image] {
			findings = append(findings, Finding{image, 0, "no page uses this image"})
		}
	}
	return findings
}

// readText reads a file. In Markdown it replaces code blocks with as many empty lines.
func readText(tree fs.FS, name string) (string, error) {
	text, err := fs.ReadFile(tree, name)
	if err != nil || path.Ext(name) != ".md" {
		return string(text), err
	}
	return fencedCode.ReplaceAllStringFunc(string(text), func(block string) string {
		return strings.Repeat("\n", strings.Count(block, "\n"))
	}), nil
}

// findTargets returns the paths, relative to the root, that one line of the named file refers to.
func findTargets(name, line string) (targets []string) {
	if path.Ext(name) == ".md" {
		for _, m := range markdownLink.FindAllStringSubmatch(line, -1) {
			switch link := m[1]; {
			case strings.HasPrefix(link, "#"):
				targets = append(targets, name+link)
			case !strings.Contains(link, ":"):
				targets = append(targets, path.Join(path.Dir(name), link))
			}
		}
		line = markdownLink.ReplaceAllString(line, "")
	}
	if strings.Contains(line, "docs/") {
		for _, m := range citedDoc.FindAllStringSubmatch(line, -1) {
			targets = append(targets, m[1])
		}
	}
	return targets
}

// resolveTarget checks that a file exists and has the heading that the fragment names, if any.
// Headings become anchors by GitHub's rules; anchors caches them for each file.
func resolveTarget(tree fs.FS, anchors map[string][]string, target string) error {
	name, anchor, _ := strings.Cut(target, "#")
	if _, err := fs.Stat(tree, name); err != nil {
		return fmt.Errorf("%s does not exist", name)
	}
	if anchor == "" {
		return nil
	}
	if anchors[name] == nil {
		text, err := readText(tree, name)
		if err != nil {
			return err
		}
		for _, m := range markdownHeading.FindAllStringSubmatch(text, -1) {
			anchors[name] = append(anchors[name], strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-"))
		}
	}
	if slices.Contains(anchors[name], anchor) {
		return nil
	}
	return fmt.Errorf("%s has no heading #%s", name, anchor)
}
