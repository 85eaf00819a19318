package messaging

import (
	"cmp"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
)

// authenticator has its own memory of proofs, so that a busy conversation cannot keep a
// user from joining a meeting.
type authenticator struct {
	visitors issuer.Visitors
	url      string // server.url; may be empty
}

func newAuthenticator(cfg config.Config, follower *issuer.Follower, replays dpop.Cluster) authenticator {
	// A proof is remembered for up to two minutes, and an account makes six requests for each write
	// that it is allowed.
	proofs := dpop.NewVerifier(dpop.Config{Remembered: 1_000_000, PerAccount: 6 * 130 * cfg.Messaging.WritesPerSecond, Cluster: replays})
	return authenticator{issuer.Visitors{Tokens: follower, Proofs: proofs, SignedOut: follower.SignedOut, Applications: true}, strings.TrimRight(cfg.Server.URL, "/")}
}

// Authenticate implements api.Authenticator.
func (a authenticator) Authenticate(r *http.Request) (token.Claims, error) {
	origin := cmp.Or(adminaccess.GetOrigin(r.Context()), a.url, "https://"+r.Host)
	claims, err := a.visitors.Recognise(r, origin+r.URL.EscapedPath(), nil, time.Now())
	if errors.Is(err, dpop.ErrTarget) && !strings.EqualFold("https://"+r.Host, origin) {
		return claims, wire.Errorf(wire.CodeUnauthorized, "accounts are only valid at %s", origin).WithCause(causes.Misdirected, origin)
	}
	return claims, err
}

// Nonce implements api.Authenticator.
func (a authenticator) Nonce() string { return a.visitors.Proofs.Nonce() }

// SignedOut implements api.Authenticator.
func (a authenticator) SignedOut(c token.Claims) bool { return a.visitors.SignedOut(c.Device) }

// groupRecorder completes the groups of each authenticated account, and records them for the contact
// rules.
type groupRecorder struct {
	api.Authenticator
	groups   *contacts.Groups
	resolver *issuer.GroupResolver
}

// Authenticate implements api.Authenticator.
func (g groupRecorder) Authenticate(r *http.Request) (token.Claims, error) {
	claims, err := g.Authenticator.Authenticate(r)
	_, text, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	// If omitted groups cannot be resolved, the recorded ones stay, and file rules that name groups refuse.
	if err == nil && g.resolver.Resolve(r.Context(), strings.TrimSpace(text), &claims) == nil {
		// A database outage must not look like an expired session. The next request tries again.
		_ = g.groups.Record(r.Context(), claims)
	}
	return claims, err
}
