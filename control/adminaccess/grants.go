package adminaccess

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

// Grants is the store in which each named token has a grant.
type Grants interface {
	grant.Authority
	// Get reads the current state of a grant, or returns grant.ErrNotFound.
	Get(ctx context.Context, id string) (grant.Grant, error)
	List(context.Context, grant.Filter) (grant.GrantPage, error)
}

// DeriveGrantID names the grant of a token. It depends on the secret, so a later token of the same
// name has another grant, and the tokens of nodes that know no grants need no migration.
func DeriveGrantID(hash string) string { return "gr_" + hashToken("sotto admin grant 1 " + hash)[:20] }

// ListIssuingRoles returns the account roles whose loss ends what an administrator has issued.
// tokenRoles are the roles of a named token, or nil for another credential.
func ListIssuingRoles(tokenRoles []string) []string {
	if slices.Contains(tokenRoles, "security") || slices.Contains(tokenRoles, "compliance") {
		return []string{Operator, "admin", "security", "compliance"} // admin lacks audit:read
	}
	return []string{Operator, "admin"}
}

// CheckIssuer returns ErrEscalation unless the principal could have issued a transferable grant.
func (p Principal) CheckIssuer(g grant.Grant) error {
	if !p.HasPermission(TokensCreate) {
		return fmt.Errorf("%w: %s is not an administrator", ErrEscalation, p.Actor)
	}
	if g.Kind == grant.AdminToken {
		return p.checkGrant(strings.Fields(g.Scope))
	}
	return nil
}

func (s *Tokens) recordGrant(ctx context.Context, t Token, creator grant.Caller) error {
	_, err := s.Grants.Record(ctx, creator, grant.Grant{
		ID: t.Grant, Kind: grant.AdminToken, Subject: t.Name, Scope: strings.Join(t.Roles, " "), CreatedAt: t.CreatedAt, ExpiresAt: t.ExpiresAt,
	})
	return err
}

// loadGrant returns the grant of a token. It records one if an earlier release created the token.
func (s *Tokens) loadGrant(ctx context.Context, t Token) (grant.Grant, error) {
	g, err := s.Grants.Get(ctx, t.Grant)
	if !errors.Is(err, grant.ErrNotFound) {
		return g, err
	}
	creator := newAdminTokenPrincipal()
	if t.CreatedBy != creator.Actor {
		creator = Principal{Lineage: grant.Lineage{Account: t.CreatedBy, IssuedAt: t.CreatedAt.UnixMilli()}}
	}
	if err := s.recordGrant(ctx, t, creator.toCaller()); err != nil {
		return g, err
	}
	return s.Grants.Get(ctx, t.Grant)
}

// Reconcile records and revokes the grants of tokens that were stored or deleted without them, by an
// earlier release or before a crash.
func (s *Tokens) Reconcile(ctx context.Context) error {
	// A token is stored before its grant, so the grants are read first.
	page, err := s.Grants.List(ctx, grant.Filter{Kind: grant.AdminToken, Limit: 2 * MaxTokens})
	if err != nil {
		return err
	}
	tokens, err := s.List(ctx)
	for _, g := range page.Grants {
		if err == nil && !slices.ContainsFunc(tokens, func(t Token) bool { return t.Grant == g.ID }) {
			err = s.Grants.Revoke(ctx, g.ID)
		}
	}
	return err
}

// toCaller describes the principal as the issuer of other credentials.
func (p Principal) toCaller() grant.Caller {
	c := grant.Caller{Lineage: p.Lineage, Name: p.Name, Administrator: true}
	if p.Kind == KindNamedToken {
		c.Name, c.NotAfter = p.Actor, p.ExpiresAt
	}
	return c
}

// interruptAtEnd returns a context that ends with a credential, and then also fails the response's
// writes, which stops a download in progress. Call stop before the handler returns.
func interruptAtEnd(ctx context.Context, w *statusWriter, grants grant.Authority, l grant.Lineage) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	changed, done := grants.Watch(), make(chan struct{})
	go func() {
		defer close(done)
		for {
			select {
			case <-changed:
			case <-ctx.Done():
				return
			}
			if changed = grants.Watch(); grants.Check(ctx, l) != nil {
				w.interrupted.Store(true)
				cancel()
				return
			}
		}
	}()
	return ctx, func() { cancel(); <-done }
}
