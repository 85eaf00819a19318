package archtest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// listMutualImports returns the pairs of top-level directories that import each other outside their tests.
func listMutualImports(files []*File) (pairs []string) {
	edges := map[[2]string]bool{}
	for _, f := range files {
		from, _, _ := strings.Cut(f.Dir, "/")
		for _, spec := range f.AST.Imports {
			if target, ours := strings.CutPrefix(imported(spec), Module+"/"); ours && !f.Test {
				to, _, _ := strings.Cut(target, "/")
				edges[[2]string{from, to}] = true
			}
		}
	}
	for edge := range maps.Keys(edges) {
		if edge[0] < edge[1] && edges[[2]string{edge[1], edge[0]}] {
			pairs = append(pairs, fmt.Sprint(edge[0], " and ", edge[1]))
		}
	}
	slices.Sort(pairs)
	return pairs
}

// perc uses libraries, and two libraries use its formats.
func TestTopLevelDirectoriesImportOneWay(t *testing.T) {
	_, files := loadRepository(t)
	if got := listMutualImports(files); !slices.Equal(got, []string{"internal and perc"}) {
		t.Errorf("these import each other: %q; only internal and perc may", got)
	}
}
