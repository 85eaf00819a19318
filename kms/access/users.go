// Package access authenticates the callers of a KMS and audits their sessions.
//
// [FollowIdentity] and [LoadIssuerFile] verify user tokens, [WithServices] adds the self-signed
// tokens of plaintext services, and [AuditLog] records opened and refused sessions.
package access

import (
	"context"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Verifier verifies tokens. It has the method of kms.Tokens.
type Verifier interface {
	Verify(text string, audience token.Audience, now time.Time) (token.Claims, error)
}

// Users decides which users may have a session. It implements kms.Tokens and kms.Gate.
type Users interface {
	Verifier
	// Admit rejects a caller whose token is valid but whose device has been signed out.
	Admit(ctx context.Context, caller wire.Caller) error
	// Ready returns an error if no user can be admitted, or if revocations may be out of date.
	Ready() error
	// Run follows changes until the context ends.
	Run(context.Context) error
}

// IdentityConfig configures FollowIdentity.
type IdentityConfig struct {
	Address     string                    // https URL or Unix socket of the identity service
	Token       string                    // its verifier token; empty: none
	StateFile   string                    // keeps the service's last published state across restarts
	SignedOut   func(user, device string) // called when a device is signed out
	KeysChanged func()                    // called when a signing key is revoked
	Log         *slog.Logger
}

// FollowIdentity admits users who are signed in at an identity service.
func FollowIdentity(cfg IdentityConfig) IdentityUsers {
	follow := issuer.Config{URL: cfg.Address, Token: cfg.Token, Keep: cfg.StateFile, SignedOut: cfg.SignedOut, Withdrawn: cfg.KeysChanged, Log: cfg.Log}
	if !strings.HasPrefix(cfg.Address, "https://") {
		follow.URL, follow.Client = "http://identity", &http.Client{Transport: unixsock.Transport(cfg.Address)}
	}
	return IdentityUsers{issuer.Follow(follow)}
}

// IdentityUsers implements Users with an identity service.
type IdentityUsers struct{ *issuer.Follower }

// Admit implements Users.
func (s IdentityUsers) Admit(_ context.Context, caller wire.Caller) error {
	if caller.Device != "" && s.SignedOut(caller.Device) {
		return issuer.ErrSignedOut
	}
	return nil
}
