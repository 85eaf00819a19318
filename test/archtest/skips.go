package archtest

import (
	"go/ast"
	"go/types"
)

// suiteDir holds the only functions that may skip a test under any condition.
const suiteDir = "test/lab/suite"

// Skips checks that tests skip only through package suite, which fails in CI if a requirement is
// missing. The exception is a skip directly under `if testing.Short()`.
func Skips(files []*File) []Finding {
	var out []Finding
	for _, f := range files {
		if f.Dir == suiteDir || !f.Test && f.importName("testing") == "" {
			continue
		}
		allowed := map[ast.Expr]bool{}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.IfStmt:
				for _, statement := range n.Body.List {
					if call, ok := statement.(*ast.ExprStmt); ok && types.ExprString(n.Cond) == "testing.Short()" {
						allowed[call.X] = true
					}
				}
			case *ast.CallExpr:
				if isSkipCall(n) && !allowed[n] {
					out = append(out, Finding{f.Path, f.line(n), "bare skip: use suite.RequireTool, RequireRoot, RequireKernel, Missing or Inapplicable"})
				}
			}
			return true
		})
	}
	return out
}

// isSkipCall reports whether the call looks like one of testing.TB. Without type information, the
// receiver's name tells it from other methods named Skip.
func isSkipCall(call *ast.CallExpr) bool {
	method, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	receiver := method.X
	if field, ok := receiver.(*ast.SelectorExpr); ok {
		receiver = field.Sel
	}
	switch method.Sel.Name {
	case "Skipf", "SkipNow":
		return true
	case "Skip":
		switch types.ExprString(receiver) {
		case "t", "b", "f", "tb", "T", "TB":
			return true
		}
	}
	return false
}
