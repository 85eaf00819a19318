package operations

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/causes"
)

// adminAccounts authenticates accounts on the admin API by their cloud tokens, which open no keys.
type adminAccounts struct {
	visitors issuer.Visitors
	domain   string // of the organization that owns the appliance
	public   bool   // on the HTTPS port
}

// newAdminAccounts has its own memory of proofs, so that a polling console cannot keep its user from
// joining a meeting.
func newAdminAccounts(l *Identity) adminAccounts {
	proofs := dpop.NewVerifier(dpop.Config{PerAccount: 6000, Cluster: l.Replays})
	return adminAccounts{issuer.Visitors{Tokens: l.Follower, Proofs: proofs, SignedOut: l.Follower.SignedOut}, l.Domain, false}
}

func (a adminAccounts) authenticate(r *http.Request) (adminaccess.Principal, error) {
	origin := adminaccess.GetOrigin(r.Context())
	claims, err := a.visitors.Recognise(r, origin+r.URL.EscapedPath(), nil, time.Now())
	if err != nil {
		refusal := &adminaccess.Refusal{
			Problem: problem.New(http.StatusUnauthorized, "not signed in, or the session has expired", "refresh the session or sign in again"),
			Header:  http.Header{"Www-Authenticate": {`DPoP error="invalid_token", algs="ES256 EdDSA"`}}, Actor: claims.Subject, Reason: err.Error(),
		}
		switch {
		case errors.Is(err, dpop.ErrNonce): // RFC 9449 §9
			refusal.Problem = problem.Coded(http.StatusUnauthorized, "use_dpop_nonce", "the DPoP proof's timestamp or nonce is not current", "retry with the nonce in the header "+dpop.NonceHeader)
			refusal.Header.Set("WWW-Authenticate", `DPoP error="use_dpop_nonce", algs="ES256 EdDSA"`)
			refusal.Header.Set(dpop.NonceHeader, a.visitors.Proofs.Nonce())
			refusal.Reason = ""
		case errors.Is(err, dpop.ErrBusy):
			refusal.Problem, refusal.Header = problem.New(http.StatusTooManyRequests, "too many requests", "reduce the request rate and retry later"), nil
		case errors.Is(err, dpop.ErrTarget) && !strings.EqualFold("https://"+r.Host, origin):
			refusal.Problem, refusal.Header = problem.Coded(http.StatusForbidden, "misdirected", "accounts are only valid at "+origin, "open that address").WithCause(causes.Misdirected, origin), nil
		}
		return adminaccess.Principal{}, refusal
	}
	// The administrators of other organizations on the same identity service do not run this appliance, and
	// an integration does not inherit the roles of its user.
	roles := slices.DeleteFunc(issuer.ListAccountRoles(claims.Role), func(role string) bool {
		return claims.IsIntegration() || claims.Domain != a.domain && role != adminaccess.Operator
	})
	principal := adminaccess.NewAccountPrincipal(claims.Subject, claims.Name, roles, claims.Expires)
	principal.Lineage = grant.NewAccountCaller(claims, time.Now()).Lineage
	principal.Restricted = claims.Restricted
	if a.public {
		return principal, checkPublicAccess(principal, claims)
	}
	return principal, nil
}
