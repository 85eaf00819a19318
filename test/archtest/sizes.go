package archtest

import (
	"bytes"
	"cmp"
	"go/ast"
	"slices"
	"strings"
)

// Size is the size of a type, file or package.
type Size struct {
	Name  string
	Count int
}

// Sizes lists the types, files and packages outside tests and generated files, largest first. No
// size is an error: the command sizereport prints the largest for reviewers.
type Sizes struct {
	Methods, Fields         []Size // over all build configurations
	FileLines, PackageLines []Size
}

// MeasureSizes measures the files. Fields with a metric tag are not counted: they are a flat list
// of counters, not state.
func MeasureSizes(files []*File) Sizes {
	methods, fields := members{}, members{}
	fileLines, packageLines := map[string]int{}, map[string]int{}
	for _, f := range files {
		if f.Test || ast.IsGenerated(f.AST) {
			continue
		}
		fileLines[f.Path] = bytes.Count(f.Text, []byte("\n"))
		packageLines[f.Dir] += fileLines[f.Path]
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil {
					methods[member{f.Dir + "." + baseTypeName(n.Recv.List[0].Type), n.Name.Name}] = true
				}
				return false
			case *ast.TypeSpec:
				switch t := n.Type.(type) {
				case *ast.StructType:
					fields.addList(f.Dir+"."+n.Name.Name, t.Fields)
				case *ast.InterfaceType:
					methods.addList(f.Dir+"."+n.Name.Name, t.Methods)
				}
			}
			return true
		})
	}
	return Sizes{rankSizes(methods.countByType()), rankSizes(fields.countByType()), rankSizes(fileLines), rankSizes(packageLines)}
}

func rankSizes(counts map[string]int) (sizes []Size) {
	for name, count := range counts {
		sizes = append(sizes, Size{name, count})
	}
	slices.SortFunc(sizes, func(a, b Size) int { return cmp.Or(b.Count-a.Count, strings.Compare(a.Name, b.Name)) })
	return sizes
}

// member is a method or field of the type "directory.Name".
type member struct{ owner, name string }

type members map[member]bool

// addList adds the names in a field or method list. An embedded type counts as one member.
func (m members) addList(owner string, list *ast.FieldList) {
	for _, field := range list.List {
		if field.Tag != nil && strings.Contains(field.Tag.Value, `metric:"`) {
			continue
		}
		if len(field.Names) == 0 {
			m[member{owner, baseTypeName(field.Type)}] = true
		}
		for _, name := range field.Names {
			m[member{owner, name.Name}] = true
		}
	}
}

func (m members) countByType() map[string]int {
	counts := map[string]int{}
	for key := range m {
		counts[key.owner]++
	}
	return counts
}

// baseTypeName returns T for T, *T, pkg.T and T[P].
func baseTypeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return baseTypeName(e.X)
	case *ast.IndexExpr:
		return baseTypeName(e.X)
	case *ast.IndexListExpr:
		return baseTypeName(e.X)
	}
	return ""
}
