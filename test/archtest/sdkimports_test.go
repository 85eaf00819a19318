package archtest

import (
	"regexp"
	"slices"
	"testing"
)

// `go mod tidy` in an importing module also fetches what the tests of each imported package import.
func TestImportsOfGoSDK(t *testing.T) {
	_, files := loadRepository(t)
	for dir, forbidden := range map[string]string{"client": `^internal/storage/store$`, "client/backend": `^internal/storage/store$|/pion/`} {
		used, withTests := append(ListImports(files, dir), dir), slices.Clone(files)
		for _, f := range files {
			if f.Test && slices.Contains(used, f.Dir) {
				withTests = append(withTests, &File{Dir: f.Dir, AST: f.AST})
			}
		}
		imports := ListImports(withTests, dir)
		if i := slices.IndexFunc(imports, regexp.MustCompile(forbidden).MatchString); i >= 0 {
			t.Errorf("%s, one of its imports or their tests import %s", dir, imports[i])
		}
	}
}
