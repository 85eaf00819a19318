package identitylink

import (
	"net/http"
	"net/http/httputil"
	"net/url"

	"github.com/sotto-edge/sotto/feature/identity/scim"
)

// newSCIMProxy forwards SCIM requests to the socket of a local identity service, which accepts only
// restricted tokens there. transport is nil for a remote service, whose secure channel carries
// neither PATCH nor large requests.
func newSCIMProxy(transport http.RoundTripper) http.Handler {
	if transport == nil {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			scim.WriteError(w, &scim.Error{Status: http.StatusNotFound, Detail: "the identity service runs on another machine; send SCIM requests to its own listener"})
		})
	}
	return &httputil.ReverseProxy{
		Transport: transport,
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(&url.URL{Scheme: "http", Host: "identity"})
			r.Out.Host = r.In.Host // for the locations of resources
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) { scim.WriteError(w, err) },
	}
}
