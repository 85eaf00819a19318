package keyring

import (
	"context"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

var (
	addChange   = Domain.Query(`INSERT INTO kr_change (resource, seq, subject, actor, removed, at) VALUES (?, (SELECT coalesce(max(seq), 0) + 1 FROM kr_change WHERE resource = ?), ?, ?, ?, ?)`)
	listChanges = Domain.Query(`SELECT c.subject, c.actor, c.removed, c.at, coalesce(l.id, '') FROM kr_change c
		LEFT JOIN kr_leaver l ON l.subject = c.subject AND l.resource = c.resource AND c.removed AND c.actor = '' AND l.role <> '` + roleRemovedModerator + `'
		WHERE c.resource = ? AND c.seq > ? ORDER BY c.seq LIMIT ?`)
)

// recordChange appends to the record of member changes that the members of a resource can read.
func recordChange(tx *store.Tx, resource, subject, actor string, removed bool, at int64) error {
	_, err := tx.Exec(addChange, resource, resource, subject, actor, removed, at)
	return err
}

// nameActor returns the actor of an audit entry if the caller is a user, and otherwise "".
func nameActor(who wire.Caller, e audit.Entry) string {
	if who.User == "" || who.Service != "" {
		return ""
	}
	return e.Actor
}

// ListChanges returns a page of a resource's member changes to a caller who may fetch its keys.
func (m *Memberships) ListChanges(ctx context.Context, who wire.Caller, uri wire.URI, after int) (changes []wire.MemberChange, err error) {
	k := m.ring
	err = m.store.View(ctx, func(tx *store.Tx) error {
		e := k.entry(who, "resource.read", uri)
		e.Resource = uri.String()
		r, err := k.mayFetch(tx, who, k.local(uri), e)
		if err != nil {
			return err
		}
		changes, err = store.All(tx, listChanges, []any{r.id, after, wire.MaxChanges}, func(row store.Row) (c wire.MemberChange, err error) {
			var at int64
			var suspended string
			err = row.Scan(&c.AuthID, &c.Actor, &c.Removed, &at, &suspended)
			if suspended != "" {
				c.Suspended = k.uri(wire.Authorizations, suspended)
			}
			c.Time = store.Time(at)
			return c, err
		})
		return err
	})
	return changes, k.answer(ctx, err)
}
