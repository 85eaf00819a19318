package adminaccess

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"net/http"

	"github.com/sotto-edge/sotto/control/problem"
)

// issuerHeader has the grant.Caller of a request that one node passes to another, as JSON in base64.
const issuerHeader = "Sotto-Issuer"

// AttachIssuer prepares a request that a Gate has authorized for [AcceptForwarded] on another node.
func AttachIssuer(r *http.Request) error {
	text, err := json.Marshal(GetCaller(r.Context()))
	r.Header.Set(issuerHeader, base64.StdEncoding.EncodeToString(text))
	return err
}

// AcceptForwarded serves the requests of other nodes, so that a credential ends with the administrator who
// asked for it there.
func AcceptForwarded(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		state := new(request)
		text, err := base64.StdEncoding.DecodeString(r.Header.Get(issuerHeader))
		if err != nil || json.Unmarshal(text, &state.issuer) != nil {
			problem.New(http.StatusBadRequest, "the header "+issuerHeader+" is missing or malformed", "upgrade the node that forwarded the request").Write(w)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), requestKey{}, state)))
	})
}
