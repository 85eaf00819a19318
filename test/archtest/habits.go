package archtest

import (
	"bytes"
	"fmt"
	"go/ast"
	"regexp"
)

const humaAdapter = "github.com/danielgtaylor/huma/v2/adapters/humago"

var (
	// marks of work put off, and of linters told to look away. Written in
	// pieces so that this file does not find itself.
	marks = regexp.MustCompile(`\b(TO` + `DO|FIX` + `ME|XX` + `X)\b|//(no` + `lint|lint:ig` + `nore|lint:file-ig` + `nore)`)
	// other ways to cite than `RFC 8656 §12.4`, the one that can be found.
	citation = regexp.MustCompile(`\bRFC(\d|-\d| +\d+[ ,]+([Ss]ection|[Ss]ec[t]?\.|§ ))`)
)

// Habits checks conventions that no linter covers: markers of deferred work, the form of RFC
// citations, and the set-up of REST APIs.
func Habits(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		if ast.IsGenerated(f.AST) {
			continue
		}
		for _, group := range f.AST.Comments {
			for _, c := range group.List {
				if m := marks.FindString(c.Text); m != "" {
					out = append(out, Finding{f.Path, f.line(c), "comment has " + m + ": do the work or fix the finding instead"})
				}
				if m := citation.FindString(c.Text); m != "" {
					out = append(out, Finding{f.Path, f.line(c), fmt.Sprintf("citation %q: write it as RFC 8656 §12.4", m)})
				}
			}
		}
		if f.importName(humaAdapter) != "" && f.Dir != "control/httpapi" && bytes.Contains(f.Text, []byte("humago.New(")) {
			out = append(out, Finding{f.Path, 0, "sets up huma itself: use httpapi.New, so that all APIs have one error format"})
		}
	}
	return out
}
