package compat

import (
	"go/ast"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/compatlist"
)

// TestSignalingMessages checks the message types, which are the results of the Kind methods in
// signaling/wire. TestJSONNames covers their JSON fields and the error codes.
func TestSignalingMessages(t *testing.T) {
	var current []string
	for _, f := range sources(t) {
		if f.Dir != "signaling/wire" || f.Test {
			continue
		}
		for _, decl := range f.AST.Decls {
			method, ok := decl.(*ast.FuncDecl)
			if !ok || method.Recv == nil || method.Name.Name != "Kind" {
				continue
			}
			ast.Inspect(method.Body, func(n ast.Node) bool {
				if kind := stringLiteral(n); kind != "" {
					current = append(current, kind)
				}
				return true
			})
		}
	}
	compatlist.Check(t, "messages.txt", current, nil)
}
