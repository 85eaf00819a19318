package compat

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/compatlist"
	"github.com/sotto-edge/sotto/internal/tests/archtest"
)

// releasedInternalTypes are the types of internal packages that released signatures name. They cannot
// move or change. Do not add to them.
var releasedInternalTypes = strings.Fields(`
	bench/internal/calls.Command bench/internal/faults.Command bench/internal/proc.Machine bench/internal/report.Page
	bench/internal/spaces.Command bench/internal/terminal.Terminal
	internal/control/adminops.Sources
	internal/id.Rooms
	internal/issuer.Visitors
	internal/pktbuf.Buf internal/pktbuf.Pool
	internal/plain.Coder
	internal/prefetch.List
	internal/redact.Guard
	internal/rtp.Codec internal/rtp.Header internal/rtp.Kind
	internal/sfu/trunk.Key internal/sfu/trunk.Output internal/sfu/trunk.Stats
	internal/store.Config internal/store.Domain internal/store.Monitor internal/store.Store internal/store.Tx
	internal/stun.Builder internal/stun.Key internal/stun.Message internal/stun.TxID internal/stun.Type
	internal/token.Audience internal/token.Bearer internal/token.Claims internal/token.ProofKey internal/token.Seed
	internal/token.Signer
	internal/udp.Datagram internal/udp.Features internal/udp.Path internal/udp.Socket internal/udp.Stats internal/udp.Steered
	internal/udp.Way
`)

func checkInternalTypes(t *testing.T, exported map[string]types.Object) {
	found := findInternalTypes(exported)
	for _, name := range compatlist.Subtract(slices.Collect(maps.Keys(found)), releasedInternalTypes) {
		t.Errorf("%s exposes the internal type %s: use a type of an importable package", found[name], name)
	}
}

// findInternalTypes returns the types of internal packages that occur in exported declarations, each
// with the name of one such declaration.
func findInternalTypes(exported map[string]types.Object) map[string]string {
	f := typeFinder{found: map[string]string{}, aliased: map[*types.TypeName]bool{}, seen: map[*types.Named]bool{}}
	for _, object := range exported {
		if name, ok := object.(*types.TypeName); ok && name.IsAlias() {
			if target, ok := types.Unalias(name.Type()).(*types.Named); ok && mayAlias(name, target.Obj()) {
				f.aliased[target.Obj()] = true
			}
		}
	}
	for _, f.user = range slices.Sorted(maps.Keys(exported)) {
		f.visit(exported[f.user].Type())
	}
	return f.found
}

// mayAlias reports whether an alias gives an internal type its released name. The implementation of
// control/identity is a feature.
func mayAlias(alias, target *types.TypeName) bool {
	return alias.Pkg().Path() == archtest.Module+"/control/identity" && target.Pkg() != nil &&
		strings.HasPrefix(target.Pkg().Path()+"/", archtest.Module+"/internal/feature/identity/")
}

// isReleasedField reports whether a field is exported and is not the extension field of its struct.
// That field is named Internal, has an unnamed struct type, and holds the arguments of Sotto's own
// callers.
func isReleasedField(field *types.Var) bool {
	_, unnamed := field.Type().(*types.Struct)
	return field.Exported() && (field.Name() != "Internal" || !unnamed)
}

// typeFinder walks the parts of types that another module can use.
type typeFinder struct {
	user    string // the declaration that is being walked
	found   map[string]string
	aliased map[*types.TypeName]bool
	seen    map[*types.Named]bool
}

func (f *typeFinder) visit(t types.Type) {
	switch t := types.Unalias(t).(type) {
	case *types.Named:
		f.visitNamed(t)
	case *types.Map:
		f.visit(t.Key())
		f.visit(t.Elem())
	case interface{ Elem() types.Type }: // pointer, slice, array or channel
		f.visit(t.Elem())
	case *types.Signature:
		for parameter := range t.TypeParams().TypeParams() {
			f.visit(parameter.Constraint())
		}
		for _, v := range slices.AppendSeq(slices.Collect(t.Params().Variables()), t.Results().Variables()) {
			f.visit(v.Type())
		}
	case *types.Struct:
		for field := range t.Fields() {
			if isReleasedField(field) || field.Embedded() {
				f.visit(field.Type())
			}
		}
	case *types.Interface:
		for method := range t.Methods() {
			if method.Exported() {
				f.visit(method.Type())
			}
		}
	}
}

func (f *typeFinder) visitNamed(t *types.Named) {
	if f.seen[t] {
		return
	}
	f.seen[t] = true
	for argument := range t.TypeArgs().Types() {
		f.visit(argument)
	}
	switch pkg := t.Obj().Pkg(); {
	case pkg == nil || !strings.HasPrefix(pkg.Path(), archtest.Module+"/"):
	case isInternal(pkg.Path()) && !f.aliased[t.Obj()]:
		f.found[qualify(t.Obj())] = f.user
	default:
		f.visit(t.Underlying())
		for method := range t.Methods() {
			if method.Exported() {
				f.visit(method.Type())
			}
		}
	}
}

// importerFunc is a types.Importer.
type importerFunc func(path string) (*types.Package, error)

func (f importerFunc) Import(path string) (*types.Package, error) { return f(path) }

func TestFindInternalTypes(t *testing.T) {
	const internalPath = archtest.Module + "/internal/feature/identity/account"
	var internal *types.Package
	checkSource := func(path, source string) *types.Package {
		files := token.NewFileSet()
		file, err := parser.ParseFile(files, "p.go", "package p\n"+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		config := types.Config{Importer: importerFunc(func(string) (*types.Package, error) { return internal, nil })}
		pkg, err := config.Check(path, files, []*ast.File{file}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return pkg
	}
	internal = checkSource(internalPath, "type A struct{ B B }; type B int")
	for _, c := range []struct{ pkg, source, want string }{
		{"sfu", "func F(func() map[int][]*p.A) {}", "A"},
		{"sfu", "type T struct{ hidden p.A }; func (T) hide(p.A) {}; func f(p.A) {}", ""},
		{"sfu", "type T struct{ t }; type t struct{}; func (*t) M() (b p.B) { return }", "B"},
		{"sfu", "type G[X any] struct{}; type I interface{ M(G[p.B]) }", "B"},
		{"sfu", "type Config struct{ Internal struct{ A p.A } }", ""},
		{"sfu", "type Config struct{ Internal p.A; Other struct{ B p.B } }", "A B"},
		{"sfu", "type A = p.A", "A"},
		{"control/identity", "type A = p.A", "B"},
		{"control/identity", "type A = p.A; type B = p.B", ""},
	} {
		pkg := checkSource(archtest.Module+"/"+c.pkg, `import "`+internalPath+`"; `+c.source)
		got := strings.Join(slices.Sorted(maps.Keys(findInternalTypes(listExported([]*types.Package{pkg})))), " ")
		if got = strings.ReplaceAll(got, "internal/feature/identity/account.", ""); got != c.want {
			t.Errorf("%s: %s: found %q, want %q", c.pkg, c.source, got, c.want)
		}
	}
}
