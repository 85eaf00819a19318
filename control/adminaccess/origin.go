package adminaccess

import (
	"cmp"
	"context"
	"net/http"
)

type originKey struct{}

// WithOrigin tells handlers which origin a DPoP proof must name on the admin listener. If
// server.admin_url is set, a proof for another name was made for another server.
func WithOrigin(configured string, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), originKey{}, cmp.Or(configured, "https://"+r.Host))))
	})
}

// GetOrigin returns the origin of the admin listener, or "" for a request to another listener.
func GetOrigin(ctx context.Context) string {
	origin, _ := ctx.Value(originKey{}).(string)
	return origin
}
