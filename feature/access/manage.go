package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/adminaccess/tokentable"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// AddSource includes another feature's grants in List, Get and Revoke. Call it before serving.
func (s *Grants) AddSource(kind grant.Kind, source grant.Source) { s.sources[kind] = source }

// Get returns a grant, also one that has ended, or grant.ErrNotFound. It bypasses the cache.
func (s *Grants) Get(ctx context.Context, id string) (g grant.Grant, err error) {
	var r row
	if err = s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		r, err = readRow(tx, id)
		return err
	}); err == nil {
		return s.describeRow(ctx, r), nil
	}
	for _, source := range s.sources {
		if errors.Is(err, grant.ErrNotFound) {
			g, err = source.GetGrant(ctx, id)
		}
	}
	return g, err
}

// describeRow adds the state. A grant that has ended is not transferable.
func (s *Grants) describeRow(ctx context.Context, r row) grant.Grant {
	if r.Ended = grant.Revoked; !r.revoked {
		r.Ended = s.findEnd(ctx, r.getIssuerLineage(), r.listTokenRoles())
	}
	r.Transferable = r.Transferable && r.Ended == ""
	return r.Grant
}

// List returns the valid grants, and those of administrators that have ended with the issuer's account
// or role, which show why a program has stopped. A page may have fewer than f.Limit even if it is not
// the last.
func (s *Grants) List(ctx context.Context, f grant.Filter) (grant.GrantPage, error) {
	before, lastID := parseCursor(f.Cursor)
	query, args := listAll, []any{}
	if f.Account != "" {
		query, args = listOfAccount, []any{f.Account, string(f.Kind)}
	} else if f.Kind != "" {
		query, args = listOfKind, []any{string(f.Kind)}
	}
	var rows []row
	if err := s.cfg.Database.View(ctx, func(tx *store.Tx) (err error) {
		rows, err = readRows(tx, query, append(args, store.Micros(time.Now()), before, lastID, f.Limit+1)...)
		return err
	}); err != nil {
		return grant.GrantPage{}, err
	}
	page := grant.GrantPage{Grants: []grant.Grant{}}
	stopped := map[string]bool{}
	for _, r := range rows {
		g := s.describeRow(ctx, r)
		stopped[g.ID] = r.isTransferable() && (g.Ended == grant.AccountEnded || g.Ended == grant.RoleLost)
		page.Grants = append(page.Grants, g)
	}
	last := grant.Grant{ID: lastID, CreatedAt: store.Time(before)}
	for kind, source := range s.sources {
		if f.Kind != "" && f.Kind != kind {
			continue
		}
		list, err := source.ListGrants(ctx, f.Account)
		if err != nil {
			return grant.GrantPage{}, err
		}
		page.Grants = append(page.Grants, slices.DeleteFunc(list, func(g grant.Grant) bool { return compareNewestFirst(g, last) <= 0 })...)
	}
	slices.SortFunc(page.Grants, compareNewestFirst)
	if len(page.Grants) > f.Limit {
		page.Grants, page.Next = page.Grants[:f.Limit], formatCursor(page.Grants[f.Limit-1])
	}
	page.Grants = slices.DeleteFunc(page.Grants, func(g grant.Grant) bool { return g.Ended != "" && !stopped[g.ID] })
	return page, nil
}

func compareNewestFirst(a, b grant.Grant) int {
	return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.ID, a.ID))
}

func formatCursor(last grant.Grant) string {
	return strconv.FormatInt(store.Micros(last.CreatedAt), 10) + "." + last.ID
}

// parseCursor returns the position before the first grant for an empty cursor.
func parseCursor(cursor string) (created int64, id string) {
	number, id, _ := strings.Cut(cursor, ".")
	created, err := strconv.ParseInt(number, 10, 64)
	if err != nil {
		return math.MaxInt64, ""
	}
	return created, id
}

// Revoke implements grant.Authority. It returns grant.ErrNotFound for an unknown ID.
func (s *Grants) Revoke(ctx context.Context, id string) error {
	g, err := s.Get(ctx, id)
	if err != nil {
		return err
	}
	if source := s.sources[g.Kind]; source != nil {
		return source.RevokeGrant(ctx, id)
	}
	return s.commitChange(ctx, func(tx *store.Tx, revision int64) error {
		// Descendants are marked too, so that a node refuses them during an outage without their rows.
		_, err := tx.Exec(revokeTree, store.Micros(time.Now()), revision, id)
		if err == nil && g.Kind == grant.AdminToken {
			err = tokentable.DeleteToken(tx, g)
		}
		return err
	})
}

// Replace revokes a stored grant, and makes a successor the parent of the grants that derive from it.
func (s *Grants) Replace(ctx context.Context, id, successor string) error {
	return s.commitChange(ctx, func(tx *store.Tx, revision int64) error {
		if _, err := tx.Exec(updateParent, successor, revision, id); err != nil {
			return err
		}
		_, err := tx.Exec(revokeTree, store.Micros(time.Now()), revision, id)
		return err
	})
}

// RevokeRoom removes a room's tokens from the lists, except one, after a reset of its links. Signaling
// refuses them itself. Check still accepts them, so the participants of a running meeting stay.
// The new revision tells the meeting's node of the reset. The room's stream keys are revoked.
func (s *Grants) RevokeRoom(ctx context.Context, room, except string) error {
	now := store.Micros(time.Now())
	return s.commitChange(ctx, func(tx *store.Tx, revision int64) error {
		if _, err := tx.Exec(revokeKeys, now, revision, room); err != nil {
			return err
		}
		_, err := tx.Exec(expireRoom, now, now, room, except)
		return err
	})
}

// AdvanceRevision changes no grant. The meetings of all nodes then read the rules of their rooms again.
func (s *Grants) AdvanceRevision(ctx context.Context) error {
	return s.commitChange(ctx, func(*store.Tx, int64) error { return nil })
}

// Transfer makes an account the issuer of a valid grant. The caller checks that the account may hold it.
func (s *Grants) Transfer(ctx context.Context, id, account string) error {
	g, err := s.Get(ctx, id)
	if err == nil && g.Transferable {
		g.Ended, err = s.lookUpIssuerEnd(ctx, id)
	}
	switch {
	case err != nil:
		return err
	case g.Issuer.Parent != "":
		return fmt.Errorf("%w: it follows its parent, %s", grant.ErrNotTransferable, g.Issuer.Parent)
	case g.Ended != "":
		return fmt.Errorf("%w: %w; issue a new one", grant.ErrNotTransferable, g.Ended)
	case !g.Transferable:
		return fmt.Errorf("%w: this %s stays with its issuer", grant.ErrNotTransferable, g.Kind)
	}
	return s.commitChange(ctx, func(tx *store.Tx, revision int64) error {
		_, err := tx.Exec(updateIssuer, account, time.Now().UnixMilli(), revision, id)
		return err
	})
}

// commitChange runs a change under the next revision, and applies it on this node before it returns.
func (s *Grants) commitChange(ctx context.Context, change func(tx *store.Tx, revision int64) error) error {
	err := s.cfg.Database.Update(ctx, func(tx *store.Tx) error {
		var revision int64
		if err := tx.One(incrementRevision, nil, &revision); err != nil {
			return err
		}
		return change(tx, revision)
	})
	if err == nil {
		_ = s.refreshCache(ctx, s.cfg.Database, false) // pollChanges retries
	}
	return err
}
