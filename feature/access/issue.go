package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// maxPerIssuer is the number of signed tokens of one kind that are stored for an account or a parent.
const maxPerIssuer = 10000

// expiryPrecision is how far a renewed grant's stored expiry may lag, which saves writes.
const expiryPrecision = time.Minute

var errOverLimit = errors.New("the issuer has too many grants")

// Issue implements grant.Authority.
func (s *Grants) Issue(ctx context.Context, caller grant.Caller, g grant.Grant) (grant.Lineage, time.Time) {
	if caller.Name == "" && caller.Lineage.Account == "" && caller.Lineage.Grant == "" {
		return grant.Lineage{}, caller.LimitExpiry(g.ExpiresAt)
	}
	r := s.deriveRow(ctx, caller, g)
	lineage := r.getIssuerLineage()
	if existing := s.renewHostGrant(ctx, r); existing != "" {
		r.ID = existing
	} else if err := s.insertWithinLimit(ctx, r); err != nil {
		s.increment(&s.stats.Unrecorded)
		s.cfg.Log.Debug("token issued without a stored grant", "kind", r.Kind, "err", err)
		return lineage, r.ExpiresAt
	}
	if r.Transferable || lineage.Account == "" {
		return grant.Lineage{Grant: r.ID}, r.ExpiresAt
	}
	// With the account in the token, it ends even if the row cannot be read.
	lineage.Grant = r.ID
	return lineage, r.ExpiresAt
}

// renewHostGrant returns the valid grant that the same device has for a room's host token, or "". An
// owner gets a host token with every join and every list of scheduled meetings.
func (s *Grants) renewHostGrant(ctx context.Context, r row) string {
	if r.Kind != grant.HostToken || r.Issuer.Account == "" {
		return ""
	}
	var found []row
	err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		found, err = readRows(tx, selectOfHost, r.Scope, r.Issuer.Account, r.Issuer.Device, r.Issuer.Parent, int64(r.binding), store.Micros(time.Now()))
		return err
	})
	if err != nil || len(found) == 0 || s.describeRow(ctx, found[0]).Ended != "" {
		return ""
	}
	if expires := store.Micros(r.ExpiresAt); r.ExpiresAt.Sub(found[0].ExpiresAt) > expiryPrecision {
		if s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(extendExpiry, expires, found[0].ID, store.Micros(time.Now()), expires)
			return err
		}) != nil {
			return ""
		}
	}
	return found[0].ID
}

// insertWithinLimit counts in a transaction of its own, so that one issuer's requests do not conflict.
func (s *Grants) insertWithinLimit(ctx context.Context, r row) error {
	var count int
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) error {
		return tx.One(countOfIssuer, []any{r.Issuer.Account, r.Issuer.Parent, string(r.Kind)}, &count)
	}); err != nil {
		return err
	}
	if count >= maxPerIssuer {
		return errOverLimit
	}
	return s.cfg.Database.Update(ctx, func(tx *store.Tx) error { return insertRow(tx, r) })
}

// Record implements grant.Authority. It keeps the ID and CreatedAt if they are set, and changes
// nothing if the ID is in use. The caller limits the number of such grants.
func (s *Grants) Record(ctx context.Context, caller grant.Caller, g grant.Grant) (grant.Grant, error) {
	r := s.deriveRow(ctx, caller, g)
	if err := s.cfg.Database.Update(ctx, func(tx *store.Tx) error { return insertRow(tx, r) }); err != nil {
		return grant.Grant{}, fmt.Errorf("access: record %s: %w", g.Kind, err)
	}
	return r.Grant, nil
}

// deriveRow completes a grant for the caller. It expires no later than a named admin token
// among its parents. Other parents do not limit it: a room outlives the opener token that created it.
func (s *Grants) deriveRow(ctx context.Context, caller grant.Caller, g grant.Grant) row {
	l := caller.Lineage
	g.ID, g.ExpiresAt = cmp.Or(g.ID, id.New("gr_")), caller.LimitExpiry(g.ExpiresAt)
	g.Issuer = grant.Issuer{Account: l.Account, Device: l.Device, Parent: l.Grant, Name: caller.Name}
	if g.CreatedAt.IsZero() {
		g.CreatedAt = time.Now().UTC()
	}
	for next, depth := l.Grant, 0; next != "" && depth < maxDepth; depth++ {
		parent, err := s.cache.lookUp(ctx, next)
		if err != nil {
			break
		}
		if parent.Kind == grant.AdminToken {
			g.ExpiresAt = grant.Caller{NotAfter: parent.ExpiresAt}.LimitExpiry(g.ExpiresAt)
		}
		next, g.Issuer.Name = parent.Issuer.Parent, cmp.Or(g.Issuer.Name, parent.Issuer.Name)
	}
	r := row{Grant: g, issuedAt: l.IssuedAt, binding: grant.BindAccount}
	if caller.Administrator || l.Binding == grant.BindRoles {
		r.binding = grant.BindRoles
	}
	r.Transferable = r.isTransferable()
	return r
}
