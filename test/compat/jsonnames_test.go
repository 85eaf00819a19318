package compat

import (
	"go/ast"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/compatlist"
)

// protocolPackages define messages that the manual describes. Their string constants are values in
// those messages, such as error codes.
var protocolPackages = []string{"signaling/wire", "control/identity/wire", "kms/wire", "client/messaging/wire"}

// reportPackages define the JSON that commands print, or that no OpenAPI document describes.
var reportPackages = []string{
	"bench/failover", "bench/kms", "bench/netem", "bench/sfu", "bench/turn",
	"control/admin", "control/backup", "control/doctor", "control/policy", "control/problem", "kms/keyring", "kms/ops", "sfu/record", "signaling/whip",
}

// TestJSONNames checks the members of each protocol's types and its constants. It checks the members of
// reports by their package, so that those types can be renamed.
func TestJSONNames(t *testing.T) {
	var current []string
	for _, f := range sources(t) {
		isProtocol := slices.Contains(protocolPackages, f.Dir)
		if f.Test || !isProtocol && !slices.Contains(reportPackages, f.Dir) {
			continue
		}
		for node := range ast.Preorder(f.AST) {
			switch spec := node.(type) {
			case *ast.TypeSpec:
				owner := f.Dir
				if isProtocol {
					owner += "." + spec.Name.Name
				}
				for _, member := range listMembers(spec) {
					current = append(current, owner+" "+member)
				}
			case *ast.ValueSpec:
				if isProtocol && spec.Names[0].IsExported() && len(spec.Values) == 1 && stringLiteral(spec.Values[0]) != "" {
					current = append(current, f.Dir+" = "+stringLiteral(spec.Values[0]))
				}
			}
		}
	}
	compatlist.Check(t, "json.txt", current, nil)
}

// listMembers returns the JSON names in an exported type.
func listMembers(spec *ast.TypeSpec) (names []string) {
	for node := range ast.Preorder(spec) {
		if field, ok := node.(*ast.Field); ok && field.Tag != nil && spec.Name.IsExported() {
			if name, _, _ := strings.Cut(reflect.StructTag(stringLiteral(field.Tag)).Get("json"), ","); name != "" && name != "-" {
				names = append(names, name)
			}
		}
	}
	return names
}
