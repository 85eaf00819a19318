package kms_test

import (
	"crypto/ed25519"
	"encoding/hex"
	"go/ast"
	"go/parser"
	"go/token"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/kms"
)

// The key file holds an Ed25519 private key; this one is the first of RFC 8032 §7.1.
// TestPlaintextServices uses such credentials against a running KMS.
func TestServiceKeyFile(t *testing.T) {
	const (
		private = "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60"
		public  = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a"
	)
	for _, file := range []string{private, private + "\n", private + "\r\n"} {
		key, _, err := kms.ServiceCredentials("example.org", "search", "index", []byte(file))
		if err != nil {
			t.Fatalf("%q: %v", file, err)
		}
		if got := hex.EncodeToString(key.Public().(ed25519.PublicKey)); got != public {
			t.Errorf("%q: public key %s, want %s", file, got, public)
		}
	}
	for _, file := range []string{"", private[:62], private + "00", private[:63] + "x", "search.key"} {
		_, _, err := kms.ServiceCredentials("example.org", "search", "index", []byte(file))
		if want := "kms: invalid service key file: want 64 hexadecimal digits"; err == nil || err.Error() != want {
			t.Errorf("%q: got %v, want %q", file, err, want)
		}
	}
}

// Programs outside this module cannot name internal types, so the exported API of both clients must
// not mention any. Service is the released exception, which ServiceCredentials replaces.
func TestAPIHasNoInternalTypes(t *testing.T) {
	var got []string
	for _, pattern := range []string{"*.go", "../identity/*.go"} {
		names, err := filepath.Glob(pattern)
		if err != nil || len(names) == 0 {
			t.Fatalf("%s: no files: %v", pattern, err)
		}
		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") {
				got = append(got, findInternalTypes(t, name)...)
			}
		}
	}
	if want := []string{"service.go: token.Seed"}; !slices.Equal(got, want) {
		t.Errorf("internal types in exported declarations: %q, want %q", got, want)
	}
}

func findInternalTypes(t *testing.T, name string) (found []string) {
	t.Helper()
	file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
	if err != nil {
		t.Fatal(err)
	}
	internal := map[string]bool{}
	for _, spec := range file.Imports {
		if p := strings.Trim(spec.Path.Value, `"`); strings.Contains(p, "/internal/") {
			internal[path.Base(p)] = true
			if spec.Name != nil {
				internal[spec.Name.Name] = true
			}
		}
	}
	ast.FileExports(file)
	ast.Inspect(file, func(n ast.Node) bool {
		if selector, ok := n.(*ast.SelectorExpr); ok {
			if pkg, ok := selector.X.(*ast.Ident); ok && internal[pkg.Name] {
				found = append(found, name+": "+pkg.Name+"."+selector.Sel.Name)
			}
		}
		_, isBody := n.(*ast.BlockStmt)
		return !isBody
	})
	return found
}
