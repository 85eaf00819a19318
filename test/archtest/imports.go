package archtest

import (
	"maps"
	"slices"
	"strings"
)

// ListImports returns, sorted, the packages of this module that a package depends on, and the other modules'
// packages that those import. It leaves out the standard library, and ignores build constraints.
func ListImports(files []*File, dir string) []string {
	imports := map[string][]string{}
	for _, f := range files {
		for _, spec := range f.AST.Imports {
			if first, _, _ := strings.Cut(imported(spec), "/"); !f.Test && strings.Contains(first, ".") {
				imports[f.Dir] = append(imports[f.Dir], strings.TrimPrefix(imported(spec), Module+"/"))
			}
		}
	}
	found := map[string]bool{}
	for queue := slices.Clone(imports[dir]); len(queue) > 0; queue = queue[1:] {
		if pkg := queue[0]; !found[pkg] {
			found[pkg], queue = true, append(queue, imports[pkg]...)
		}
	}
	return slices.Sorted(maps.Keys(found))
}
