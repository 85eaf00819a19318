package archtest

import (
	"go/ast"
	"slices"
)

// contextValueFiles may put a value in a context. Each has the reason why a parameter cannot carry it.
var contextValueFiles = map[string]string{
	"control/adminaccess/forwarded.go":             "middleware passes the administrator of another node to huma's handlers",
	"control/adminaccess/gate.go":                  "middleware passes the administrator to huma's handlers",
	"control/adminaccess/origin.go":                "middleware passes the origin to huma's handlers",
	"control/autocert/autocert.go":                 "certmagic calls back with only the context",
	"feature/cluster/link/http.go":                 "net/http passes a connection's peer only through ConnContext",
	"feature/identity/core/caller.go":              "middleware passes the transport and the caller to huma's handlers",
	"feature/messaging/api/api.go":                 "middleware passes the caller to huma's handlers",
	"feature/messaging/content/gateway/handler.go": "middleware passes the bot's client to huma's handlers",
	"internal/net/budget/request.go":               "the server passes a request's budget to net/http handlers",
	"internal/net/httpserver/budget.go":            "net/http passes a connection only through ConnContext",
	"internal/storage/store/attempt.go":            "database/sql passes only the context to the driver's BeginTx",
	"internal/storage/store/opener.go":             "database/sql passes only the context to the driver's BeginTx",
	"internal/telemetry/tracing/tracing.go":        "OpenTelemetry keeps the current span in the context, and the tracer goes with it",
	"kms/sealed/sealed.go":                         "the secure channel passes its connection to net/http handlers",
	"signaling/auth/auth.go":                       "middleware passes the account to the handlers",
}

// HiddenArguments checks that dependencies and arguments are declared: no struct has a field named
// Internal, and only tests and contextValueFiles use context.WithValue.
func HiddenArguments(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		pkg := f.importName("context")
		mayStoreValues := f.Test || contextValueFiles[f.Path] != ""
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.StructType:
				for _, field := range n.Fields.List {
					if slices.ContainsFunc(field.Names, func(name *ast.Ident) bool { return name.Name == "Internal" }) {
						out = append(out, Finding{f.Path, f.line(field), "field named Internal: declare its contents as ordinary fields"})
					}
				}
			case *ast.SelectorExpr:
				if !mayStoreValues && selectedName(n, pkg) == "WithValue" {
					out = append(out, Finding{f.Path, f.line(n), "context.WithValue: pass a parameter, or add the file and its reason to archtest's contextValueFiles"})
				}
			}
			return true
		})
	}
	return out
}
