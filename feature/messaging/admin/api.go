// Package admin implements the admin API of messaging, under /admin/v1/messaging.
//
// Call [New], then add operations with [Register] and settings with [RegisterSettings]. The API
// authenticates nothing: package adminaccess authorizes and audits each request.
package admin

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"path"
	"reflect"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Prefix starts the path of every operation.
const Prefix = "/admin/v1/messaging"

// Config configures an API.
type Config struct {
	Database spaces.Database
	// Organization is the one that a request means if it names none.
	Organization string
	// IsOrganization reports whether this installation has an organization with the domain.
	IsOrganization func(domain string) bool
	// CheckAccounts refuses addresses, and accounts that have never existed.
	CheckAccounts func(ctx context.Context, accounts []string) error
	Log           *slog.Logger
}

// API is the HTTP handler. It builds its routes at the first request, so it costs an installation
// that never uses it no memory.
type API struct {
	cfg        Config
	operations []func(huma.API)
	routes     adminaccess.Routes
	sections   map[string]func(tx *store.Tx, domain string) (any, error)
	handler    func() http.Handler
}

// Body is the output of an operation with a JSON response.
type Body[T any] struct{ Body T }

// New returns an API without settings.
func New(cfg Config) *API {
	a := &API{cfg: cfg, sections: map[string]func(*store.Tx, string) (any, error){}}
	a.routes = adminaccess.Routes{{Pattern: "GET /messaging/openapi.json", Operation: "describe-messaging-api", Permission: adminaccess.Authenticated}}
	a.handler = sync.OnceValue(a.buildHandler)
	Register(a, adminaccess.MessagingRead, "list-messaging-settings", http.MethodGet, "/settings", "Get all settings of an organization, by section", a.listSettings)
	return a
}

// Register adds an operation, whose path is relative to Prefix. A *wire.Problem or a
// *problem.Problem reaches the client; other errors are logged. Call it before the first request.
func Register[I, O any](a *API, permission adminaccess.Permission, id, method, path, summary string, handle func(context.Context, *I) (*O, error)) {
	op := adminaccess.Require(permission, huma.Operation{OperationID: id, Method: method, Path: Prefix + path, Summary: summary})
	a.routes.Add(&op)
	a.operations = append(a.operations, func(api huma.API) {
		httpapi.Register(api, httpapi.Errors{Classify: classifyError, Process: "node", Log: a.cfg.Log}, op, handle)
	})
}

// ListRoutes implements adminaccess.Handler.
func (a *API) ListRoutes() adminaccess.Routes { return a.routes }

// ServeHTTP implements http.Handler.
func (a *API) ServeHTTP(w http.ResponseWriter, r *http.Request) { a.handler().ServeHTTP(w, r) }

func (a *API) buildHandler() http.Handler {
	api := httpapi.New(httpapi.Config{
		Title: "Sotto messaging admin API", DescriptionPath: Prefix + "/openapi.json",
		Description:  "Manages the messaging settings of organizations, through a node's admin API.",
		Transformers: []huma.Transformer{explainValidationError}, NameSchema: nameSchema,
	})
	for _, register := range a.operations {
		register(api)
	}
	return api.Mux
}

// explainValidationError copies the first cause into the detail, which is all that ctl prints.
func explainValidationError(_ huma.Context, _ string, body any) (any, error) {
	if model, ok := body.(*huma.ErrorModel); ok && len(model.Errors) > 0 && model.Detail == "validation failed" {
		model.Detail = model.Errors[0].Location + ": " + model.Errors[0].Message
	}
	return body, nil
}

// nameSchema prefixes the types of the sibling packages and of wire with their package, because several of them
// call their settings Policy.
func nameSchema(t reflect.Type, hint string) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	name := huma.DefaultSchemaNamer(t, hint)
	own := reflect.TypeFor[API]().PkgPath()
	isSibling := t.PkgPath() != own && strings.HasPrefix(t.PkgPath(), path.Dir(own)+"/")
	if !isSibling && t.PkgPath() != reflect.TypeFor[wire.Problem]().PkgPath() {
		return name
	}
	feature := path.Base(t.PkgPath())
	return strings.ToUpper(feature[:1]) + feature[1:] + name
}

func classifyError(err error) *problem.Problem {
	if refusal, ok := errors.AsType[*wire.Problem](err); ok {
		return problem.Coded(refusal.Status, refusal.Code, refusal.Detail, "")
	}
	return nil
}
