package identity

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// newAPI returns an API without operations.
func newAPI() *httpapi.API {
	return httpapi.New(httpapi.Config{
		Title: "Sotto identity", DescriptionPath: "/v1/openapi.json", Security: httpapi.DPoP, IsLink: isLinkOperation,
		Description: "Accounts, devices and roles of an organisation. See docs/reference/identity-api.md for the transport and for request authentication.",
	})
}

// isLinkOperation reports whether an operation serves the appliance, a KMS or a federated identity service.
func isLinkOperation(_ context.Context, op *huma.Operation) bool {
	switch op.Path {
	case issuer.AboutPath, issuer.NewsPath, issuer.GroupsPath, counters.Path, counters.DependenciesPath, "/v1/access", "/v1/directory/peer":
		return true
	}
	return strings.HasPrefix(op.Path, issuer.StatusPath)
}

// completeRoutes adds the readiness check, and returns the handler of all routes.
func completeRoutes(mux *http.ServeMux, c *core.Core) http.Handler {
	mux.HandleFunc("GET /readyz", func(w http.ResponseWriter, r *http.Request) {
		if err := c.View(r.Context(), func(tx *store.Tx) error { _, err := core.FindOrganisation(tx, c.Name); return err }); err != nil {
			http.Error(w, "the database is unavailable", http.StatusServiceUnavailable)
			return
		}
		_, _ = w.Write([]byte("ok\n"))
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		mux.ServeHTTP(w, r)
	})
}
