package operations

import (
	"log/slog"
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// addPublicConsole serves the console on the HTTPS port. Of the admin listener's routes, it adds only
// the operations that declare a permission, and only for accounts.
func addPublicConsole(parts *component.Parts, cfg *Config, gate adminaccess.Gate, api adminaccess.API) {
	if !cfg.Settings.Console.Public || cfg.Identity == nil {
		return
	}
	accounts := newAdminAccounts(cfg.Identity)
	accounts.public = true
	// Anyone can cause a refusal here. The activity log limits their rate; the server's log would not.
	gate.AuthenticateAccount, gate.Log = accounts.authenticate, slog.New(slog.DiscardHandler)
	gated := adminaccess.WithOrigin(cfg.Settings.Server.URL, gate.Wrap(adminaccess.ProtectRooms(cfg.RoomIDs, api), api.Routes))
	listed := http.NewServeMux()
	for _, route := range api.Routes {
		method, path := route.Split()
		listed.Handle(method+" "+path, gated)
	}
	parts.AddRoute(cfg.Console, "GET /console", "GET /console/")
	parts.AddRoute(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if scheme, _, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, dpop.Scheme) {
			listed.ServeHTTP(w, r)
			return
		}
		w.Header().Set("WWW-Authenticate", `DPoP algs="ES256 EdDSA"`)
		problem.Coded(http.StatusUnauthorized, "account_required", "this address accepts only accounts", "admin tokens work on server.admin_listen").Write(w)
	}), adminaccess.Prefix+"/")
}

// checkPublicAccess refuses an account that may not use the console at the public name.
func checkPublicAccess(principal adminaccess.Principal, claims token.Claims) error {
	refusal := &adminaccess.Refusal{Actor: principal.Actor}
	switch {
	case len(principal.Permissions) == 0:
		refusal.Reason = "this account has no administrative role"
		refusal.Problem = problem.Coded(http.StatusForbidden, "role_required", refusal.Reason, "")
	case !issuer.IsMultiFactor(claims.Role): // RFC 9470 §3
		refusal.Reason = "this address needs a sign-in with a second factor"
		refusal.Problem = problem.Coded(http.StatusUnauthorized, "second_factor_required", refusal.Reason, "add one on your account page")
		refusal.Header = http.Header{"Www-Authenticate": {`DPoP error="insufficient_user_authentication"`}}
	default:
		return nil
	}
	return refusal
}
