package adminaccess

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// MaxTokens limits the number of named tokens.
const MaxTokens = 1000

const (
	tokenPrefix   = "sat_"
	touchInterval = time.Minute // between writes of a token's last use
)

// Errors that callers match.
var (
	ErrInvalid    = errors.New("invalid request")
	ErrEscalation = errors.New("a token cannot have a permission that its creator lacks")
	ErrConflict   = errors.New("cannot create the token")
	ErrNoToken    = errors.New("no such token")
)

// Token describes a named token, without its secret.
type Token struct {
	Name       string    `json:"name"`
	Roles      []string  `json:"roles" nullable:"false"`
	CreatedBy  string    `json:"createdBy" doc:"Account ID, or admin-token."`
	CreatedAt  time.Time `json:"createdAt"`
	ExpiresAt  time.Time `json:"expiresAt"`
	LastUsedAt time.Time `json:"lastUsedAt,omitzero" required:"false" doc:"Accurate to a minute; absent if the token has never been used."`

	Grant string      `json:"grant" required:"false" doc:"ID of the token's grant."`
	Ended grant.Cause `json:"ended,omitempty" doc:"Why the token is refused although it has not expired; see docs/administer/access.md."`
}

// TokenTable stores named tokens by the hashes of their secrets. A search returns one token or none.
type TokenTable interface {
	// Insert returns ErrConflict if the name is in use, or if there are MaxTokens tokens.
	Insert(ctx context.Context, hash string, t Token) error
	List(context.Context) ([]Token, error)
	FindByName(ctx context.Context, name string) ([]Token, error)
	FindByHash(ctx context.Context, hash string) ([]Token, error)
	RecordUse(ctx context.Context, hash string, at time.Time) error
	Delete(context.Context, Token) error
}

// Tokens stores the named tokens. It caches nothing, so a revocation applies at once on all nodes
// that share the database.
type Tokens struct {
	Table  TokenTable
	Grants Grants
	Now    func() time.Time
}

// hashToken needs no salt or stretching, because a token has 256 random bits.
func hashToken(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}

// Create stores a new token and returns it with its secret.
func (s *Tokens) Create(ctx context.Context, creator Principal, name string, roles []string, lifetime time.Duration) (Token, string, error) {
	if err := creator.checkGrant(roles); err != nil {
		return Token{}, "", err
	}
	now := s.Now().UTC().Truncate(time.Second)
	t := Token{Name: name, Roles: slices.Compact(slices.Sorted(slices.Values(roles))), CreatedBy: creator.Actor, CreatedAt: now, ExpiresAt: now.Add(lifetime)}
	var random [32]byte
	_, _ = rand.Read(random[:]) // it never fails
	secret := tokenPrefix + hex.EncodeToString(random[:])
	if err := s.Table.Insert(ctx, hashToken(secret), t); err != nil {
		return Token{}, "", err
	}
	t.Grant = DeriveGrantID(hashToken(secret))
	if err := s.recordGrant(ctx, t, creator.toCaller()); err != nil {
		return Token{}, "", errors.Join(err, s.Revoke(context.WithoutCancel(ctx), name))
	}
	return t, secret, nil
}

// List returns all tokens by name, including the expired ones.
func (s *Tokens) List(ctx context.Context) (list []Token, err error) {
	list, err = s.Table.List(ctx)
	for i, t := range list {
		if err == nil && s.Now().Before(t.ExpiresAt) {
			var g grant.Grant
			g, err = s.loadGrant(ctx, t)
			list[i].Ended = g.Ended
		}
	}
	slices.SortFunc(list, func(a, b Token) int { return strings.Compare(a.Name, b.Name) })
	return list, err
}

// Revoke deletes a token, and ends all that it has issued.
func (s *Tokens) Revoke(ctx context.Context, name string) error {
	found, err := s.Table.FindByName(ctx, name)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return fmt.Errorf("%w: %s", ErrNoToken, name)
	}
	if err := s.Grants.Revoke(ctx, found[0].Grant); !errors.Is(err, grant.ErrNotFound) {
		return err
	}
	return s.Table.Delete(ctx, found[0])
}

// authenticate returns a *Refusal for an unknown, expired or ended token.
func (s *Tokens) authenticate(ctx context.Context, secret string) (Principal, error) {
	hash, now := hashToken(secret), s.Now()
	found, err := s.Table.FindByHash(ctx, hash)
	if err != nil {
		return Principal{}, err
	}
	if len(found) == 0 {
		return Principal{}, refuseBearer("", "unknown or revoked token")
	}
	principal := newTokenPrincipal(found[0])
	if !now.Before(principal.ExpiresAt) {
		return Principal{}, refuseBearer(principal.Actor, "expired token")
	}
	if g, err := s.loadGrant(ctx, found[0]); err != nil {
		return Principal{}, err
	} else if g.Ended != "" {
		_ = s.Grants.Check(ctx, principal.Lineage) // counts the refusal
		refusal := refuseBearer(principal.Actor, string(g.Ended))
		refusal.Problem = problem.New(http.StatusUnauthorized, g.Ended.Error(), "ask an administrator to replace or transfer the token")
		return Principal{}, refusal
	}
	if now.Sub(found[0].LastUsedAt) >= touchInterval {
		_ = s.Table.RecordUse(ctx, hash, now) // a full disk must not lock administrators out
	}
	return principal, nil
}
