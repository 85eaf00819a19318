// Package auth decides which users may create and join meetings when the appliance has an identity
// service.
//
// Wrap the signaling frontend in [Accounts.Middleware], and give the same [Accounts] to signaling as
// its Policy and Accounts. A user's cloud token is kept only for the duration of the
// request; the participant session receives the name, the domain and the opaque account ID.
package auth

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/featureswitch"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/signaling"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// Accounts authenticates users by their DPoP-bound cloud tokens and applies the organisation's
// policy for meeting creators and guests.
type Accounts struct {
	signaling.OpenHouse

	// Colleagues may be set before the first request. It is nil without messaging.
	Colleagues Colleagues
	// AllowsAllFiles may be set before the first request. It is nil without messaging.
	AllowsAllFiles func(ctx context.Context, domain string) (bool, error)
	// Mailer may be set before the first request.
	Mailer Mailer
	// Spaces may be set before the first request. It is nil without messaging.
	Spaces signaling.Spaces

	domain   string // of the organisation that owns this appliance
	issuer   *issuer.Follower
	visitors issuer.Visitors
	url      string // server.url; may be empty
	log      *slog.Logger
}

// New returns an Accounts that trusts the tokens and policies of the followed identity service.
func New(domain, url string, follower *issuer.Follower, log *slog.Logger) *Accounts {
	return &Accounts{
		domain: domain, issuer: follower, url: strings.TrimRight(url, "/"), log: log,
		visitors: issuer.Visitors{Tokens: follower.ListedDevices(), Proofs: dpop.NewVerifier(dpop.Config{}), SignedOut: follower.SignedOut, Applications: true},
	}
}

// ShareReplayCache makes a proof valid on only one of the nodes that share the cache. Call it before
// the first request.
func (a *Accounts) ShareReplayCache(cache dpop.Cluster) {
	a.visitors.Proofs = dpop.NewVerifier(dpop.Config{Cluster: cache})
}

type callerKey struct{}

// GetCaller returns the Account and the Issuer that Middleware has authenticated; otherwise, a guest.
// Only a request's handler calls it, and passes the result on as a parameter.
func GetCaller(ctx context.Context) signaling.Caller {
	caller, _ := ctx.Value(callerKey{}).(signaling.Caller)
	return caller
}

// GetCaller is the function of that name, for a handler that has the Accounts behind an interface.
func (*Accounts) GetCaller(ctx context.Context) signaling.Caller { return GetCaller(ctx) }

// Open implements signaling.Policy: a user may create meetings if the organisation allows it.
func (a *Accounts) Open(ctx context.Context, c signaling.Caller, authorised bool) error {
	if c.Account == nil {
		return a.OpenHouse.Open(ctx, c, authorised)
	}
	if featureswitch.IsListed(c.Account.DisabledFeatures, featureswitch.Meetings) {
		return errFeatureDisabled(featureswitch.Meetings)
	}
	if p, ok := a.issuer.Policy(c.Account.Domain); !ok || p.Meetings != issuer.Everybody && !issuer.May(c.Account.Role, issuer.Moderator) {
		return &wire.Error{Code: wire.Forbidden, Message: "only moderators may create meetings in your organisation", Hint: "ask an administrator for the moderator role"}
	}
	return nil
}

// MinimumEncryption implements signaling.Accounts.
func (a *Accounts) MinimumEncryption(_ context.Context, domain string) signaling.EncryptionPolicy {
	p, _ := a.issuer.Policy(domain)
	if p.MinimumEncryption == "" {
		return signaling.EncryptionPolicy{}
	}
	minimum, err := signaling.ParseEncryptionPolicy(p.MinimumEncryption)
	if err != nil { // from a newer identity service
		return signaling.EncryptionPolicy{Level: wire.EncryptionRequired}
	}
	return minimum
}

// IdentifyCaller implements signaling.Accounts: a signed-in user joins under the account's name.
// Anyone else but the appliance itself is a guest, even with a host token.
func (a *Accounts) IdentifyCaller(caller signaling.Caller, p signaling.Principal) (signaling.Principal, error) {
	switch isAppliance := caller.Loopback && caller.Remote == ""; {
	case caller.Account != nil:
		p.Name, p.Account, p.Domain = caller.Account.Name, caller.Account.Subject, caller.Account.Domain
		if caller.IsApplication() {
			p.ID = credential.OAuthPrefix
		}
	case !isAppliance && !a.guestsAllowed():
		return signaling.Principal{}, refuseGuest()
	case !isAppliance:
		p.ID = credential.GuestPrefix
	}
	return p, nil
}

// Join implements signaling.Policy: it refuses a token that a guest got before guests were forbidden.
func (a *Accounts) Join(ctx context.Context, p signaling.Principal) error {
	if strings.HasPrefix(p.ID, credential.GuestPrefix) && !a.guestsAllowed() {
		return refuseGuest()
	}
	return a.OpenHouse.Join(ctx, p)
}

func refuseGuest() *wire.Error {
	return &wire.Error{Code: wire.Unauthorized, Message: "this organisation does not allow guests", Hint: "sign in and join again"}
}

// AllowsJoining reports whether the caller may join meetings by link.
func (a *Accounts) AllowsJoining(caller signaling.Caller) bool {
	return caller.Account != nil || a.guestsAllowed()
}

// guestsAllowed reports whether users without an account may join. They may until the organisation
// has published a policy that forbids it; the last policy is kept across restarts.
func (a *Accounts) guestsAllowed() bool {
	p, ok := a.issuer.Policy(a.domain)
	return !ok || p.Guests
}

// actorLog is a ResponseWriter that records a refusal with the account that was refused.
type actorLog interface{ NoteActor(account string) }

// Middleware authenticates a request that carries a DPoP token before passing it to next, which
// reads the result with GetCaller.
func (a *Accounts) Middleware(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if scheme, _, _ := strings.Cut(r.Header.Get("Authorization"), " "); strings.EqualFold(scheme, dpop.Scheme) {
			claims, err := a.authenticate(r)
			if err != nil {
				a.reject(w, r, claims, err)
				return
			}
			if log, ok := w.(actorLog); ok {
				log.NoteActor(claims.Subject)
			}
			if !claims.Allows(token.ScopeMeetings) {
				rejectScope(w)
				return
			}
			budget.Release(r.Context())
			sender := grant.NewAccountCaller(claims, time.Now())
			if listedAt := claims.Lineage.IssuedAt; listedAt != 0 {
				if !isOpenToListedDevices(r) {
					a.reject(w, r, claims, issuer.ErrCutOff)
					return
				}
				sender.Lineage.IssuedAt = listedAt // so that every revocation during the cut ends what it issues
			}
			r = r.WithContext(context.WithValue(r.Context(), callerKey{}, signaling.Caller{Account: &claims, Issuer: sender}))
			r.Header.Del("Authorization")
		}
		next.ServeHTTP(w, r)
	})
}

// authenticate verifies the token and its proof. If server.url is set, the proof must be for that
// URL, regardless of the Host header: a proof for another name was made for another appliance.
func (a *Accounts) authenticate(r *http.Request) (token.Claims, error) {
	base := a.url
	if base == "" {
		base = "https://" + r.Host
	}
	return a.visitors.Recognise(r, base+r.URL.EscapedPath(), nil, time.Now())
}

// reject gives all unauthenticated clients the same response and logs the cause. A client with a
// wrong clock receives a nonce (RFC 9449 §9).
func (a *Accounts) reject(w http.ResponseWriter, r *http.Request, claims token.Claims, err error) {
	status, oauthError := http.StatusUnauthorized, "invalid_token"
	reply := wire.Error{Code: wire.Unauthorized, Message: "not signed in, or the session has expired", Hint: "refresh the session or sign in again"}
	switch {
	case errors.Is(err, dpop.ErrNonce):
		oauthError = "use_dpop_nonce"
		w.Header().Set(dpop.NonceHeader, a.visitors.Proofs.Nonce())
	case errors.Is(err, issuer.ErrCutOff):
		status, reply = http.StatusServiceUnavailable, describeCutOff()
		w.Header().Set(cutOffHeader, "?1")
		if isOpenToListedDevices(r) {
			a.log.Warn("device refused at a cut-off site", slog.Any("cause", err), slog.String("user", claims.Subject), slog.String("device", claims.Device))
		}
	case errors.Is(err, dpop.ErrBusy): // the user is signed in; a new session would not help
		status, reply = http.StatusTooManyRequests, wire.Error{Code: wire.RateLimited, Message: "too many requests", Hint: "reduce the request rate and retry later"}
	default:
		if errors.Is(err, dpop.ErrTarget) && a.url != "" && !strings.EqualFold("https://"+r.Host, a.url) { // a new session would not help either
			status, reply = http.StatusForbidden, wire.Error{Code: wire.Misdirected, Cause: causes.Misdirected, Subject: a.url, Message: "accounts are only valid at " + a.url, Hint: "open that address"}
		}
		a.log.Warn("account authentication failed", slog.Any("cause", err), slog.String("user", claims.Subject), slog.String("device", claims.Device), slog.String("path", r.URL.Path))
	}
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `DPoP error="`+oauthError+`", algs="ES256 EdDSA"`)
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(wire.HTTPError{Error: reply}) // the client may have disconnected
}
