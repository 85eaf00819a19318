package archtest

import (
	"go/doc"
	"go/parser"
	"go/token"
	"io/fs"
	"slices"
	"strings"
	"testing"
)

// Another module can copy an example only if it uses no unexported name and no internal package.
func TestExamplesCanBeCopied(t *testing.T) {
	tree, _ := loadRepository(t)
	for _, dir := range []string{"perc", "sfu", "turn"} {
		name := dir + "/example_test.go"
		source, err := fs.ReadFile(tree, name)
		if err != nil {
			t.Fatal(err)
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			if slices.Contains(strings.Split(imported(spec), "/"), "internal") {
				t.Errorf("%s imports %s", name, imported(spec))
			}
		}
		// The documentation shows the whole file, with its helpers, only if it has one example.
		if examples := doc.Examples(file); file.Name.Name != dir+"_test" || len(examples) != 1 || examples[0].Output == "" {
			t.Errorf("%s: want one example with an output, in package %s_test", name, dir)
		}
	}
}
