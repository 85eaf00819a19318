package adminaccess

import (
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// permissionKey names the permission in an operation's metadata.
const permissionKey = "permission"

// Require declares the permission that an operation of the admin API needs. The Gate enforces it, and
// the OpenAPI description shows it as x-permission.
func Require(permission Permission, op huma.Operation) huma.Operation {
	op.Metadata = map[string]any{permissionKey: permission}
	if permission != Authenticated {
		op.Extensions = map[string]any{"x-permission": permission}
	}
	return op
}

// Routes lists the operations of an admin API.
type Routes []Route

// Add adds an operation. One without a declared permission is left out, so the Gate refuses it to
// every role.
func (r *Routes) Add(op *huma.Operation) {
	if permission, declared := op.Metadata[permissionKey].(Permission); declared {
		*r = append(*r, Route{op.Method + " " + strings.TrimPrefix(op.Path, Prefix), op.OperationID, permission})
	}
}

// API is an admin API with its routes.
type API struct {
	http.Handler
	Routes Routes
}

// ListRoutes implements [Handler].
func (a API) ListRoutes() Routes { return a.Routes }

// Handler serves an admin API, or a part of one, and declares its routes.
type Handler interface {
	http.Handler
	ListRoutes() Routes
}
