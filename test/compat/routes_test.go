package compat

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/compatlist"
)

var (
	routeLiteral  = regexp.MustCompile(`^(?:(GET|POST|PUT|PATCH|DELETE) )?((?:/[\w.{}-]+)+)$`)
	pathParameter = regexp.MustCompile(`\{\w+\}`)
)

// TestRoutes checks the routes of every HTTP listener. It finds them in the OpenAPI documents that
// the server publishes, and by probing for each path that occurs as a string literal in the source.
// A route whose path is assembled at run time is added to the list by hand, and is then probed too.
func TestRoutes(t *testing.T) {
	binary := currentBinary(t)
	t.Parallel()
	s := startServer(t, lab.Config{Binary: binary, Services: true, TOML: "server.embedders = [\"http://localhost:5180\"]\nrecording.enabled = true"})
	listeners := map[string]endpoint{"public": s.public, "admin": s.admin, "kms": s.kms, "identity": s.identity}

	routes, schemas := readOpenAPI(t, "admin", s.admin.get(t, "/admin/v1/openapi.json"))
	for _, api := range []struct{ name, document string }{
		{"identity", s.identity.get(t, "/v1/openapi.json")},
		{"messaging", s.public.get(t, "/api/v1/messaging/openapi.json")},
		{"sip", readFile(t, "../../docs/sip-openapi.json")}, // its own test compares it with the gateway's
	} {
		moreRoutes, moreSchemas := readOpenAPI(t, api.name, api.document)
		routes, schemas = append(routes, moreRoutes...), append(schemas, moreSchemas...)
	}
	compatlist.Check(t, "schemas.txt", schemas, nil)

	for _, literal := range routeLiterals(t) {
		m := routeLiteral.FindStringSubmatch(literal)
		for name, e := range listeners {
			for _, method := range probeMethods(t, e, m[1], m[2]) {
				routes = append(routes, formatRoute(name, method, m[2]))
			}
		}
	}
	compatlist.Check(t, "routes.txt", routes, func(entry string) bool {
		f := strings.Fields(entry)
		e, probed := listeners[f[0]]
		return probed && slices.Contains(probeMethods(t, e, f[2], f[1]), f[2])
	})
}

// formatRoute returns a list entry. The names of path parameters are not part of the interface.
func formatRoute(listener, method, path string) string {
	return listener + " " + pathParameter.ReplaceAllString(path, "{}") + " " + method
}

func routeLiterals(t *testing.T) []string {
	var out []string
	for _, f := range sources(t) {
		if f.Test || strings.HasPrefix(f.Path, "bench/") {
			continue
		}
		ast.Inspect(f.AST, func(n ast.Node) bool {
			if text := stringLiteral(n); routeLiteral.MatchString(text) {
				out = append(out, text)
			}
			return true
		})
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// probeMethods returns methods that a listener serves at a path: those of the Allow header if it
// sends one for this path, or else the given method (GET if empty) if a request with it is routed.
func probeMethods(t *testing.T, e endpoint, method, path string) []string {
	t.Helper()
	path = strings.ReplaceAll(pathParameter.ReplaceAllString(path, "{}"), "{}", "localhost")
	unknown := strings.TrimSuffix(path, "/") + "/no/such/route"
	if r := e.request(t, http.MethodTrace, path); r.allow != "" && r.allow != e.request(t, http.MethodTrace, unknown).allow {
		return slices.DeleteFunc(strings.Split(r.allow, ", "), func(m string) bool { return m == http.MethodHead })
	}
	if method == "" {
		method = http.MethodGet
	}
	got, control := e.request(t, method, path), e.request(t, method, unknown)
	switch got.status {
	case http.StatusMethodNotAllowed, http.StatusMovedPermanently, http.StatusTemporaryRedirect:
		return nil
	case control.status: // a route may answer 404 too, but with its own message
		if got.body == strings.ReplaceAll(control.body, unknown, path) {
			return nil
		}
	}
	return []string{method}
}

// schema is the part of a JSON schema that the list records.
type schema struct {
	Type       any
	Ref        string `json:"$ref"`
	Items      *schema
	Enum       []any
	Properties map[string]schema
}

// readOpenAPI returns the operations of an OpenAPI document, and its parameters and schemas.
func readOpenAPI(t *testing.T, listener, text string) (routes, schemas []string) {
	t.Helper()
	var document struct {
		Paths map[string]map[string]struct {
			OperationID string
			Parameters  []struct{ Name, In string }
		}
		Components struct{ Schemas map[string]schema }
	}
	if err := json.Unmarshal([]byte(text), &document); err != nil {
		t.Fatal(err)
	}
	for path, operations := range document.Paths {
		for method, op := range operations {
			routes = append(routes, formatRoute(listener, strings.ToUpper(method), path))
			schemas = append(schemas, listener+" operation "+op.OperationID)
			for _, p := range op.Parameters {
				schemas = append(schemas, fmt.Sprintf("%s operation %s %s %s", listener, op.OperationID, p.In, p.Name))
			}
		}
	}
	for name, s := range document.Components.Schemas {
		for property, p := range s.Properties {
			entry := fmt.Sprintf("%s schema %s.%s ", listener, name, property)
			for p.Items != nil {
				entry, p = entry+"array of ", *p.Items
			}
			if p.Ref != "" {
				p.Type = p.Ref[strings.LastIndexByte(p.Ref, '/')+1:]
			}
			schemas = append(schemas, entry+fmt.Sprint(p.Type))
			for _, value := range p.Enum {
				schemas = append(schemas, fmt.Sprintf("%s%v = %v", entry, p.Type, value))
			}
		}
	}
	return routes, schemas
}
