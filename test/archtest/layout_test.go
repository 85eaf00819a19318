package archtest

import (
	"io/fs"
	"slices"
	"strings"
	"testing"
)

// Row A1: the required directories hold code, and the required libraries are imported outside tests.
func TestLayoutOfRepository(t *testing.T) {
	tree, files := loadRepository(t)
	files = slices.DeleteFunc(files, func(f *File) bool { return f.Test })
	isWithin := func(name, parent string) bool { return strings.HasPrefix(name+"/", parent+"/") }
	for _, name := range []string{"go.mod", "Makefile"} {
		if _, err := fs.Stat(tree, name); err != nil {
			t.Error(err)
		}
	}
	for _, dir := range []string{"sfu", "turn", "perc", "signaling", "kms", "control", "bpf", "bench", "cmd"} {
		if !slices.ContainsFunc(files, func(f *File) bool { return isWithin(f.Dir, dir) }) {
			t.Errorf("%s has no Go package", dir)
		}
	}
	var imports []string
	for _, f := range files {
		for _, spec := range f.AST.Imports {
			imports = append(imports, imported(spec))
		}
	}
	for _, module := range []string{"pion/webrtc/v4", "pion/turn", "pion/interceptor", "pion/rtp", "cilium/ebpf", "hashicorp/memberlist"} {
		if !slices.ContainsFunc(imports, func(pkg string) bool { return isWithin(pkg, "github.com/"+module) }) {
			t.Errorf("no package imports %s", module)
		}
	}
}
