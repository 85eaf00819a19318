//go:build linux

package installtest

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// TestManualCommandsAreRun checks that a test reads each shell block of the operator's pages, unless
// the page says why none can (C18).
func TestManualCommandsAreRun(t *testing.T) {
	markers := listMarkers(t)
	for _, page := range []string{"start/meetings.md", "start/cluster.md", "start/relay.md", "start/organization.md", "operate/install.md", "operate/backup.md", "reference/backups.md", "reference/installation.md", "reference/cluster.md", "operate/storage.md", "operate/cluster.md", "operate/upgrading.md", "operate/turn.md", "operate/containers.md"} {
		for _, problem := range findUntestedBlocks(string(must.Get(os.ReadFile(filepath.Join(checkout, "docs", page)))(t)), markers[page]) {
			t.Errorf("docs/%s: %s", page, problem)
		}
	}
}

func TestUntestedBlocksAreFound(t *testing.T) {
	const read, other = "```sh\nread\n```\n", "  ```bash\n  other\n  ```\n"
	for page, want := range map[string]int{
		read: 0, read + "```toml\n```\n": 0, read + "<!-- not run: it needs Docker -->\n" + other: 0,
		"": 1, read + read: 1, read + other: 1, read + "```\nother\n```\n": 1, read + "<!-- not run: -->\n" + other: 1,
	} {
		if got := findUntestedBlocks(page, []string{"read"}); len(got) != want {
			t.Errorf("%q: got %q", page, got)
		}
	}
}

var excuse = regexp.MustCompile(`<!-- not run: \S.{9,} -->\s*$`)

// findUntestedBlocks matches each marker with the first block that has it, as readBlock does.
func findUntestedBlocks(page string, markers []string) (problems []string) {
	parts := strings.Split(page, "```")
	for i := 1; i < len(parts); i += 2 {
		language, code, _ := strings.Cut(parts[i], "\n")
		before := len(markers)
		markers = slices.DeleteFunc(markers, func(marker string) bool { return strings.Contains(code, marker) })
		isShell := slices.Contains([]string{"", "sh", "bash", "shell", "console"}, strings.TrimSpace(language))
		if isShell && len(markers) == before && !excuse.MatchString(parts[i-1]) {
			problems = append(problems, "run this block with readBlock, or put <!-- not run: REASON --> before it:\n"+code)
		}
	}
	for _, marker := range markers {
		problems = append(problems, fmt.Sprintf("a test reads the block with %q, and there is none", marker))
	}
	return problems
}

// listMarkers returns the literal markers that the end-to-end tests pass to readBlock, by page.
func listMarkers(t *testing.T) map[string][]string {
	markers := map[string][]string{}
	for _, name := range must.Get(filepath.Glob("../*/*_test.go"))(t) {
		for node := range ast.Preorder(must.Get(parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution))(t)) {
			if call, ok := node.(*ast.CallExpr); ok && len(call.Args) == 3 && types.ExprString(call.Fun) == "readBlock" {
				page, _ := strconv.Unquote(types.ExprString(call.Args[1]))
				if marker, err := strconv.Unquote(types.ExprString(call.Args[2])); err == nil {
					markers[page] = append(markers[page], marker)
				}
			}
		}
	}
	return markers
}
