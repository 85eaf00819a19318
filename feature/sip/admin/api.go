// Package admin implements the admin API of a SIP gateway, under /admin/v1/sip.
//
// [New] returns the handler. It authenticates nothing: its requests come from the appliance, which
// has authorized them. No response contains a password.
package admin

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/sip/gateway"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/trace"
)

// Prefix starts the path of every operation.
const Prefix = "/admin/v1/sip"

// Gateway is the live state of a gateway. Its errors wrap gateway.ErrNoCall or
// gateway.ErrInvalidTarget where those apply.
type Gateway interface {
	Calls() []store.LiveCall
	Trunks() []store.TrunkStatus
	Registrations() []store.Registration
	HangUp(id string) error
	Transfer(ctx context.Context, id, target string) error
}

// GatewayInfo describes one gateway.
type GatewayInfo struct {
	Name      string              `json:"name"`
	Version   string              `json:"version"`
	Database  string              `json:"database" doc:"Identifier that is the same for gateways that share their settings and CDRs."`
	Listen    string              `json:"listen,omitempty" doc:"Address of SIP over UDP and TCP."`
	TLSListen string              `json:"tlsListen,omitempty"`
	StartedAt time.Time           `json:"startedAt"`
	Calls     int                 `json:"calls"`
	Trunks    []store.TrunkStatus `json:"trunks"`

	CopyProblem string `json:"copyProblem,omitempty" doc:"Why a local copy of the settings cannot be used or written."`
}

// Config configures the handler.
type Config struct {
	Store   *store.Store
	Gateway Gateway
	Blocks  Blocks
	Users   Users
	Trace   *trace.Recorder
	Info    GatewayInfo // without Calls and Trunks
	Log     *slog.Logger
}

// handlers implements the operations.
type handlers struct {
	Config
	api    huma.API // nil: only the routes are wanted
	routes *adminaccess.Routes
}

// body is the output of an operation that returns JSON.
type body[T any] struct{ Body T }

// New returns the handler of the API.
func New(cfg Config) http.Handler {
	api := httpapi.New(httpapi.Config{
		Title: "Sotto SIP admin API", DescriptionPath: Prefix + "/openapi.json", Transformers: []huma.Transformer{omitValues},
		Description: "Manages the SIP gateways that are connected to a node, through that node's admin API. " +
			"If the gateways have separate databases, the query parameter `gateway` names one.",
		Query: []*huma.Param{{Name: "gateway", In: "query", Description: "Name of the gateway to ask.", Schema: &huma.Schema{Type: huma.TypeString}}},
	})
	handlers{Config: cfg, api: api}.registerAll()
	return api.Mux
}

// ListRoutes returns the operations with their permissions, for the node that authorizes the requests.
func ListRoutes() adminaccess.Routes {
	routes := adminaccess.Routes{{Pattern: "GET /sip/openapi.json", Operation: "describe-sip-api", Permission: adminaccess.Authenticated}}
	handlers{routes: &routes}.registerAll()
	return routes
}

func (h handlers) registerAll() {
	h.registerTrunks()
	h.registerRoutes()
	h.registerAccounts()
	h.registerAccess()
	h.registerExtensions()
	h.registerPolicy()
	h.registerApplications()
	h.registerCalls()
	h.registerCDRs()
	h.registerTraces()
}

// omitValues keeps validation errors from repeating the request body, which may hold a password.
func omitValues(_ huma.Context, _ string, v any) (any, error) {
	if model, ok := v.(*huma.ErrorModel); ok {
		for _, detail := range model.Errors {
			detail.Value = nil
		}
	}
	return v, nil
}

// register adds an operation, and converts its errors to problem details.
func register[In, Out any](h handlers, permission adminaccess.Permission, id, method, path, summary string, handle func(context.Context, *In) (*Out, error)) {
	op := adminaccess.Require(permission, huma.Operation{OperationID: id, Method: method, Path: Prefix + path, Summary: summary})
	if strings.HasSuffix(path, ".csv") {
		op = httpapi.DeclareMediaType("text/csv", op)
	}
	if h.api == nil {
		h.routes.Add(&op)
		return
	}
	httpapi.Register(h.api, httpapi.Errors{Classify: classifyError, Process: "gateway", Log: h.Log}, op, func(ctx context.Context, in *In) (*Out, error) {
		out, err := handle(ctx, in)
		if err == nil && method != http.MethodGet {
			h.Log.Info("admin request", "operation", id)
		}
		return out, err
	})
}

func classifyError(err error) *problem.Problem {
	switch {
	case errors.Is(err, store.ErrNotFound), errors.Is(err, gateway.ErrNoCall):
		return problem.New(http.StatusNotFound, err.Error(), "")
	case errors.Is(err, store.ErrInvalid), errors.Is(err, gateway.ErrInvalidTarget):
		return problem.New(http.StatusUnprocessableEntity, err.Error(), "")
	case errors.Is(err, store.ErrConflict):
		return problem.New(http.StatusConflict, err.Error(), "")
	}
	return nil
}

// copyList returns a copy of a list that is encoded as [] rather than null when it is empty.
func copyList[T any](list []T) []T { return append([]T{}, list...) }
