package archtest

import (
	"fmt"
	"go/ast"
	"maps"
	"slices"
	"strings"
)

// The size limits of a type. A feature that would exceed them gets a type of its own.
const (
	maxMethods = 30
	maxFields  = 25
)

// Exceptions maps a type, as "directory.Name", to a count above the limit that it may keep.
type Exceptions struct{ Methods, Fields map[string]int }

// Oversized lists the types that are larger than the limits. It may only shrink: do not add an
// entry or raise a count, except to give a released client type a method that its users need.
var Oversized = Exceptions{
	Methods: map[string]int{
		"client.Client":                    74,
		"client/internal/e2ee.Session":     32,
		"client/kms.Client":                39,
		"client/messaging.Client":          48,
		"internal/feature/sip/ua.Agent":    32,
		"internal/udp.Socket":              37,
		"internal/udp.portable":            55,
		"kms/keyring.Keyring":              90,
		"kms/wire.cursor":                  36,
		"sfu.Node":                         47,
		"sfu.conference":                   35,
		"sfu.endpoint":                     67,
		"sfu/bwe.Estimator":                66,
		"sfu/forward.Leg":                  49,
		"sfu/forward.Peer":                 58,
		"sfu/transport.Mux":                49,
		"sfu/transport.Session":            88,
		"signaling.Service":                62,
		"signaling.Session":                33,
		"signaling.room":                   34,
		"signaling/internal/fake.Endpoint": 32,
		"signaling/internal/group.Group":   35,
		"turn.Server":                      52,
	},
	Fields: map[string]int{
		"bench/sfu.Result":              59,
		"sfu.Node":                      31,
		"sfu.endpoint":                  36,
		"sfu/bwe.control":               30,
		"sfu/bwe.prober":                31,
		"sfu/forward.Layer":             27,
		"sfu/forward.Leg":               28,
		"sfu/layer.Info":                38,
		"sfu/layer.Selector":            30,
		"sfu/layer/layertest.Publisher": 28,
		"sfu/record.track":              28,
		"sfu/transport.Session":         32,
		"signaling.Session":             26,
		"turn.allocation":               28,
		"turn.counters":                 37,
	},
}

// typeSize is the size of one type over all build configurations.
type typeSize struct {
	file            string
	line            int
	methods, fields map[string]bool
	wraps           string // the type to which its only field points
}

// Sizes checks the number of methods and fields of every type outside tests and generated files. An
// exception must state the exact count, so that a type cannot grow back after it has shrunk.
//
// Two ways of writing a method count as one of type T: a function whose first parameter is a *T, and
// a method of a wrapper, which is a struct whose only field is a *T. Both must be in T's package.
//
// Fields with a metric tag are not counted: they are a flat list of counters, not state.
func Sizes(files []*File, allowed Exceptions) []Finding {
	sizes := measureTypes(files)
	var out []Finding
	for _, rule := range []struct {
		noun       string
		limit      int
		exceptions map[string]int
		count      func(*typeSize) int
	}{
		{"methods", maxMethods, allowed.Methods, func(s *typeSize) int { return len(s.methods) }},
		{"fields", maxFields, allowed.Fields, func(s *typeSize) int { return len(s.fields) }},
	} {
		for _, name := range slices.Sorted(maps.Keys(sizes)) {
			s := sizes[name]
			if n, limit := rule.count(s), max(rule.limit, rule.exceptions[name]); n > limit {
				out = append(out, Finding{s.file, s.line, fmt.Sprintf("%s has %d %s, and its limit is %d: split the type", name, n, rule.noun, limit)})
			}
		}
		for _, name := range slices.Sorted(maps.Keys(rule.exceptions)) {
			const list = "internal/tests/archtest/sizes.go"
			switch s := sizes[name]; {
			case s == nil || rule.count(s) <= rule.limit:
				out = append(out, Finding{list, 0, fmt.Sprintf("%s no longer needs an exception for its %s: remove the entry", name, rule.noun)})
			case rule.count(s) < rule.exceptions[name]:
				out = append(out, Finding{list, 0, fmt.Sprintf("%s has shrunk to %d %s: lower the entry", name, rule.count(s), rule.noun)})
			}
		}
	}
	return out
}

func measureTypes(files []*File) map[string]*typeSize {
	sizes := map[string]*typeSize{}
	sizeOf := func(f *File, name string) *typeSize {
		key := f.Dir + "." + name
		if sizes[key] == nil {
			sizes[key] = &typeSize{file: f.Path, methods: map[string]bool{}, fields: map[string]bool{}}
		}
		return sizes[key]
	}
	for _, f := range files {
		if f.Test || ast.IsGenerated(f.AST) {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				if n.Recv != nil {
					sizeOf(f, baseTypeName(n.Recv.List[0].Type)).methods[n.Name.Name] = true
				} else if target := findFirstPointee(n.Type.Params); target != "" {
					sizeOf(f, target).methods["func "+n.Name.Name] = true
				}
				return false
			case *ast.TypeSpec:
				s := sizeOf(f, n.Name.Name)
				s.file, s.line = f.Path, f.line(n)
				switch t := n.Type.(type) {
				case *ast.StructType:
					addMembers(s.fields, t.Fields)
					if target := findFirstPointee(t.Fields); target != "" && t.Fields.NumFields() == 1 {
						s.wraps = f.Dir + "." + target
					}
				case *ast.InterfaceType:
					addMembers(s.methods, t.Methods)
				}
			}
			return true
		})
	}
	for name, wrapper := range sizes {
		for method := range wrapper.methods {
			if target := sizes[wrapper.wraps]; target != nil && target != wrapper && !strings.Contains(method, ".") {
				target.methods[name+"."+method] = true
			}
		}
	}
	return sizes
}

// findFirstPointee returns T if the first member of a list is a *T of the same package, and otherwise "".
func findFirstPointee(list *ast.FieldList) string {
	if list.NumFields() == 0 {
		return ""
	}
	pointer, ok := list.List[0].Type.(*ast.StarExpr)
	if !ok {
		return ""
	}
	if _, foreign := pointer.X.(*ast.SelectorExpr); foreign {
		return ""
	}
	return baseTypeName(pointer)
}

// addMembers adds the names in a field or method list. An embedded type counts as one member.
func addMembers(to map[string]bool, list *ast.FieldList) {
	for _, member := range list.List {
		if member.Tag != nil && strings.Contains(member.Tag.Value, `metric:"`) {
			continue
		}
		if len(member.Names) == 0 {
			to[baseTypeName(member.Type)] = true
		}
		for _, name := range member.Names {
			to[name.Name] = true
		}
	}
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
