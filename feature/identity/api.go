package identity

import (
	"net/http"

	"github.com/sotto-edge/sotto/control/httpapi"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// newAPI returns an API without operations.
func newAPI() *httpapi.API {
	return httpapi.New(httpapi.Config{
		Title: "Sotto identity", DescriptionPath: "/v1/openapi.json", Security: httpapi.DPoP,
		Description: "Accounts, devices and roles of an organisation. See docs/reference/identity-api.md for the transport and for request authentication.",
	})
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
