// Package httpapi sets up a REST API with an OpenAPI description. Every error response is a
// problem document (RFC 9457) with a stable code and a hint, as in package problem. Every
// operation refuses what its description lacks, through package strictapi.
//
// Call [New], add operations with [Register], and serve [API.Mux].
package httpapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/net/strictapi"
	"github.com/sotto-edge/sotto/internal/storage/store/outage"
)

// Security is the way in which an API's callers authenticate. It only shapes the description.
type Security int

// The ways to authenticate.
const (
	// Bearer is a bearer token on every operation.
	Bearer Security = iota
	// DPoP is an account's cloud token with a proof (RFC 9449). Each operation states what it needs.
	DPoP
)

// Config configures [New].
type Config struct {
	Title, Description string
	// DescriptionPath is where the OpenAPI document is served.
	DescriptionPath string
	Security        Security
	// Transformers run before validation errors become problem details.
	Transformers []huma.Transformer
	// OwnErrors is set for an API with a released error format of its own, which its Transformers produce.
	OwnErrors bool
	// NameSchema replaces huma's names of schemas; it may be nil.
	NameSchema func(t reflect.Type, hint string) string
	// Query has the parameters that every operation accepts besides its own.
	Query []*huma.Param
	// IsLink reports whether a request comes from another program of Sotto, which may be newer. Its unknown
	// query parameters and an unexpected body are then ignored. It may be nil.
	IsLink func(context.Context, *huma.Operation) bool
}

// API is a REST API. Register its operations before the first request.
type API struct {
	huma.API
	// Mux serves the operations, the description, and a problem for any other path.
	Mux *http.ServeMux

	describe func() []byte
	guard    inputGuard
}

// New returns an API without operations.
func New(cfg Config) *API {
	a := &API{Mux: http.NewServeMux()}
	a.guard = inputGuard{api: a, isLink: cfg.IsLink, inputs: map[string]strictapi.Input{}}
	hint := "GET " + cfg.DescriptionPath + " describes the valid requests"
	config := huma.DefaultConfig(cfg.Title, "1")
	config.Info.Description = cfg.Description
	// huma's documentation pages load scripts from other sites, and its hooks link to schemas that are not served.
	config.DocsPath, config.SchemasPath, config.OpenAPIPath, config.CreateHooks = "", "", "", nil
	config.Servers = []*huma.Server{{URL: "/"}}
	config.Transformers = slices.Concat([]huma.Transformer{a.guard.explainUnknownFields}, cfg.Transformers, []huma.Transformer{problem.Transformer(hint)})
	config.Formats = newFormats()
	addQuery := func(_ *huma.OpenAPI, op *huma.Operation) { op.Parameters = append(op.Parameters, cfg.Query...) }
	config.OnAddOperation = append(config.OnAddOperation, patternSchemas{}.sharePatterns, addQuery, a.guard.guardOperation)
	if cfg.NameSchema != nil {
		config.Components.Schemas = huma.NewMapRegistry("#/components/schemas/", cfg.NameSchema)
	}
	if cfg.Security == Bearer {
		config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{"token": {Type: "http", Scheme: "bearer"}}
		config.Security = []map[string][]string{{"token": {}}}
	} else {
		config.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
			"dpop":  {Type: "apiKey", In: "header", Name: "DPoP", Description: "Proof of possession of the device key (RFC 9449)."},
			"token": {Type: "http", Scheme: "dpop", Description: "The cloud token of a session."},
		}
	}
	a.API, a.describe = humago.New(a.Mux, config), sync.OnceValue(func() []byte { return a.encodeDescription(cfg.OwnErrors) })
	a.Mux.HandleFunc("GET "+cfg.DescriptionPath, a.ServeDescription)
	a.Mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		problem.New(http.StatusNotFound, "no such resource: "+r.Method+" "+r.URL.Path, hint).Write(w)
	})
	return a
}

// Describe returns the OpenAPI document. The caller must not change it.
func (a *API) Describe() []byte { return a.describe() }

// ServeDescription responds with the OpenAPI document.
func (a *API) ServeDescription(w http.ResponseWriter, r *http.Request) {
	if refusal := (strictapi.Input{}).Check(r); refusal != nil {
		RefuseInput(w, refusal)
		return
	}
	w.Header().Set("Content-Type", "application/openapi+json")
	_, _ = w.Write(a.Describe()) // the client may have disconnected
}

func (a *API) encodeDescription(ownErrors bool) []byte {
	if !ownErrors {
		problem.Describe(a.OpenAPI())
	}
	document, err := json.MarshalIndent(a.OpenAPI(), "", "  ")
	if err != nil {
		panic("httpapi: encode the description: " + err.Error()) // does not depend on input, so any test finds it
	}
	// huma uses this keyword in its error messages, but OpenAPI allows it only as an extension.
	document = bytes.ReplaceAll(document, []byte(`"patternDescription":`), []byte(`"x-pattern-description":`))
	return append(document, '\n')
}

// DeclareMediaType describes an operation whose response is not JSON.
func DeclareMediaType(mediaType string, op huma.Operation) huma.Operation {
	content := map[string]*huma.MediaType{mediaType: {Schema: &huma.Schema{Type: huma.TypeString}}}
	if !strings.HasPrefix(mediaType, "text/") {
		content[mediaType].Schema.Format = "binary"
	}
	op.Responses = map[string]*huma.Response{"200": {Description: "OK", Content: content}}
	return op
}

// Errors converts the errors of operations to problem details.
type Errors struct {
	// Classify returns the problem for an error that the client may see, and nil for any other. It may be nil.
	Classify func(error) *problem.Problem
	// Process names the process whose log has the cause of a failure, such as "node".
	Process string
	Log     *slog.Logger
}

// Describe returns the response to an operation's error. An unknown error is logged and hidden.
func (e Errors) Describe(operation string, err error) *problem.Problem {
	if described, ok := errors.AsType[*problem.Problem](err); ok {
		return described
	}
	if e.Classify != nil {
		if described := e.Classify(err); described != nil {
			return described
		}
	}
	if errors.Is(err, outage.ErrUnavailable) || errors.Is(err, outage.ErrUnknown) || errors.Is(err, context.Canceled) {
		return problem.Coded(http.StatusServiceUnavailable, "unavailable", "the database is unavailable", "repeat the request").WithCause(causes.DatabaseUnavailable)
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return problem.Coded(http.StatusServiceUnavailable, "unavailable", "the "+e.Process+"'s disk is full", "free some space and repeat the request")
	}
	e.Log.Error("admin request failed", "operation", operation, "err", err)
	return problem.New(http.StatusInternalServerError, operation+" failed", "the "+e.Process+"'s log has the reason")
}

// Register adds an operation whose errors become problem details.
func Register[In, Out any](api huma.API, errs Errors, op huma.Operation, handle func(context.Context, *In) (*Out, error)) {
	huma.Register(api, op, func(ctx context.Context, in *In) (*Out, error) {
		out, err := handle(ctx, in)
		if err != nil {
			return nil, errs.Describe(op.OperationID, err)
		}
		return out, nil
	})
}
