package archtest

import (
	"go/ast"
	"slices"
	"strings"
)

// ownTransports are the directories, with those below them, that may configure net/http themselves.
var ownTransports = []string{
	"internal/net/egress",
	"internal/net/unixsock", "internal/net/reversehttp", "feature/cluster/link", // not outbound
	"client", // the SDK: the program that imports it chooses the route
	"test", "bench",
}

// defaultHTTP are the names of net/http that use its default transport or its own proxy rule.
var defaultHTTP = []string{"DefaultClient", "DefaultTransport", "ProxyFromEnvironment", "Get", "Head", "Post", "PostForm"}

// Outbound checks that HTTP clients get their transports from package egress, so that one proxy rule
// applies to all of them.
func Outbound(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		name := f.importName("net/http")
		if f.Test || name == "" || slices.ContainsFunc(ownTransports, func(dir string) bool { return strings.HasPrefix(f.Dir+"/", dir+"/") }) {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if use := describeOwnTransport(n, name); use != "" {
				out = append(out, Finding{f.Path, f.line(n), use + ": use egress.NewTransport, an egress.Guard or egress.NewDirectTransport"})
			}
			return true
		})
	}
	return out
}

// describeOwnTransport says how a node bypasses package egress, or returns "". pkg is the name under
// which the file imports net/http.
func describeOwnTransport(n ast.Node, pkg string) string {
	var created ast.Expr // the type of a value that the node creates
	var fields []ast.Expr
	switch n := n.(type) {
	case *ast.SelectorExpr:
		if name := selectedName(n, pkg); slices.Contains(defaultHTTP, name) {
			return "http." + name
		}
	case *ast.CompositeLit:
		created, fields = n.Type, n.Elts
	case *ast.ValueSpec:
		created = n.Type
	case *ast.CallExpr:
		if isIdentifier(n.Fun, "new") && len(n.Args) == 1 {
			created = n.Args[0]
		}
	}
	setsTransport := func(field ast.Expr) bool {
		pair, ok := field.(*ast.KeyValueExpr)
		return ok && isIdentifier(pair.Key, "Transport")
	}
	switch name := selectedName(created, pkg); {
	case name == "Transport":
		return "new http.Transport"
	case name == "Client" && !slices.ContainsFunc(fields, setsTransport):
		return "http.Client without a Transport"
	}
	return ""
}

// selectedName returns NAME for the expression pkg.NAME, and "" for any other.
func selectedName(e ast.Expr, pkg string) string {
	if selector, ok := e.(*ast.SelectorExpr); ok && isIdentifier(selector.X, pkg) {
		return selector.Sel.Name
	}
	return ""
}

func isIdentifier(e ast.Expr, name string) bool {
	identifier, ok := e.(*ast.Ident)
	return ok && identifier.Name == name
}
