package tokens

import (
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// RestrictStatus serves the status routes and the revocation list only to an appliance that presents
// the relay token, and to nobody if that is empty. It is for the secure channel, which anyone can open.
func RestrictStatus(next http.Handler, relayToken string) http.Handler {
	next = requireToken(next, AdmitAppliance(next), issuer.StatusPath, relayToken, "the account status requires the relay token")
	return requireToken(next, next, issuer.NewsPath, relayToken, "the revocation list requires the relay token")
}

// RestrictToVerifiers serves the status routes and the revocation list only to callers that present
// the verifier token, and to nobody if that is empty. It is for the HTTPS listener.
func RestrictToVerifiers(next http.Handler, verifierToken string) http.Handler {
	for _, prefix := range []string{issuer.StatusPath, issuer.NewsPath} {
		next = requireToken(next, next, prefix, verifierToken, "this route requires the verifier token: give the identity service --verifier-token-file, and the KMS --identity-token-file")
	}
	return next
}

// requireToken passes requests below prefix to admitted if they have the bearer token, and all
// requests for other paths to next.
func requireToken(next, admitted http.Handler, prefix, secret, refusal string) http.Handler {
	bearer := token.NewBearer(secret)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case !strings.HasPrefix(r.URL.Path, prefix):
			next.ServeHTTP(w, r)
		case secret != "" && bearer.Matches(strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")):
			admitted.ServeHTTP(w, r)
		default:
			problem.New(http.StatusForbidden, refusal, "").Write(w)
		}
	})
}

// AdmitAppliance treats all callers of the status routes as the appliance. It is for the local socket.
func AdmitAppliance(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, core.MarkTransport(r, func(t *core.Transport) { t.Appliance = true }))
	})
}

// OmitRoles serves the status routes without present and lost roles. It is for the HTTPS listener,
// where a remote KMS needs no roles.
func OmitRoles(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next.ServeHTTP(w, core.MarkTransport(r, func(t *core.Transport) { t.OmitRoles = true }))
	})
}

func redactRoles(c *core.Caller, accounts []issuer.AccountStatus) {
	if !c.Transport.OmitRoles {
		return
	}
	for i := range accounts {
		accounts[i].Roles, accounts[i].LostRoles = nil, nil
	}
}
