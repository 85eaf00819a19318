package access

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	// maxServiceTokenTTL limits the lifetime of a service's token, and thereby how long a removed
	// service keeps its session on a node that is cut off from the database.
	maxServiceTokenTTL = 10 * time.Minute
	accountsTimeout    = 2 * time.Second
)

// WithServices returns a verifier of user tokens and of the tokens of plaintext services. A service
// signs its own tokens with the key of its account in the keyring, or of one that listExempt
// returns, which needs no approval.
func WithServices(users Verifier, ring *keyring.Keyring, listExempt func(context.Context) ([]keyring.Account, error)) Verifier {
	return serviceTokens{users, ring, listExempt}
}

type serviceTokens struct {
	users      Verifier
	ring       *keyring.Keyring
	listExempt func(context.Context) ([]keyring.Account, error)
}

// Verify implements Verifier.
func (a serviceTokens) Verify(text string, audience token.Audience, now time.Time) (token.Claims, error) {
	claims, err := a.users.Verify(text, audience, now)
	if err == nil && claims.Service != "" { // an issuer of user tokens cannot vouch for a service
		return token.Claims{}, fmt.Errorf("%w: a service must sign its own token", token.ErrInvalid)
	}
	if !errors.Is(err, token.ErrInvalid) || errors.Is(err, token.ErrAudience) {
		return claims, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), accountsTimeout)
	defer cancel()
	accounts, listErr := a.ring.Accounts(ctx)
	if listErr != nil {
		return token.Claims{}, fmt.Errorf("%w: %w", token.ErrKeysUnavailable, listErr)
	}
	accounts = slices.DeleteFunc(accounts, func(s keyring.Account) bool { return s.Agreed == "" }) // awaits the second officer
	exempt, listErr := a.listExempt(ctx)                                                           // a failure must not affect the approved accounts
	for _, s := range append(accounts, exempt...) {
		c, serviceErr := token.NewVerifier(s.Key).Verify(text, audience, now)
		if serviceErr != nil && !errors.Is(serviceErr, token.ErrExpired) && !errors.Is(serviceErr, token.ErrAudience) {
			continue // signed with another key
		}
		own, keyErr := token.NewProofKey(ed25519.PublicKey(s.Key))
		if serviceErr == nil && (keyErr != nil || c.Subject != s.Name || c.Service != string(s.Type) || c.Proof != own.Thumbprint() || c.Expires.After(now.Add(maxServiceTokenTTL))) {
			return token.Claims{}, fmt.Errorf("%w: the claims do not match the account of service %s", token.ErrInvalid, s.Name)
		}
		return c, serviceErr
	}
	if listErr != nil {
		return token.Claims{}, fmt.Errorf("%w: %w", token.ErrKeysUnavailable, listErr)
	}
	return claims, err
}
