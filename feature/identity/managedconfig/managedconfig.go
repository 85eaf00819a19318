// Package managedconfig serves the document that the browser policy ManagedConfigurationPerOrigin
// refers to. That policy takes a URL and no values, so the URL carries the enrollment token and the
// response repeats it. Only the identity service knows whether a token is valid.
package managedconfig

import (
	"crypto/rand"
	"encoding/json"
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Path is the route of ServeDocument, which has the parameter token.
const Path = "/api/v1/managed-configuration"

var tokenSyntax = lazyregexp.New(`^se1\.[A-Z2-7]{26,64}$`)

// NewToken returns a random enrollment token.
func NewToken() string { return "se1." + rand.Text() }

// ServeDocument responds with the managed configuration for a token.
func ServeDocument(w http.ResponseWriter, r *http.Request) {
	token := r.URL.Query().Get("token")
	if !tokenSyntax().MatchString(token) {
		problem.New(http.StatusBadRequest, "parameter token: want an enrollment token", "").Write(w)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(map[string]string{"enrollmentToken": token}) // the client may have disconnected
}
