package keyring

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/membership"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/wire"
)

// recoveryPeriod is how long after a restore an unknown resource counts as lost. At other times it may
// be an invention of the appliance, or belong to the other KMS of a pilot.
const recoveryPeriod = 30 * 24 * time.Hour

// The row of a resource is never deleted, so only one that the database has lost can be created again.
var (
	checkResource = Domain.Query(`SELECT EXISTS (SELECT 1 FROM kr_resource WHERE id = ?), EXISTS (SELECT 1 FROM kr_restore WHERE org = ? AND at > ?)`)
	getRecovery   = Domain.Query(`SELECT coalesce(s.at, 0), coalesce(c.recreated, 0), coalesce(c.actor, ''), coalesce(c.at, 0) FROM kr_resource r
		LEFT JOIN kr_restore s ON s.org = r.org AND s.at > r.created LEFT JOIN kr_recovery c ON c.resource = r.id WHERE r.id = ?`)
	putConfirmation = Domain.Query(`INSERT INTO kr_recovery (resource, actor, at, recreated) VALUES (?, ?, ?, ?)
		ON CONFLICT (resource) DO UPDATE SET actor = excluded.actor, at = excluded.at`)
)

func readRecovery(tx *store.Tx, resource string) (r wire.Recovery, err error) {
	var restored, recreated, confirmed int64
	var actor string
	if err := tx.One(getRecovery, []any{resource}, &restored, &recreated, &actor, &confirmed); err != nil || restored+recreated == 0 {
		return r, err
	}
	if r.Restored = store.Time(max(restored, recreated)); confirmed >= restored {
		r.ConfirmedBy, r.Confirmed = actor, store.Time(confirmed)
	}
	return r, nil
}

// CheckLost returns nil if the caller could create a resource with this URI, and 409 unless it is lost.
func (m *Memberships) CheckLost(ctx context.Context, caller wire.Caller, uri wire.URI) error {
	k := m.ring
	e := k.entry(caller, "resource.read", uri)
	if refused := k.mayWrite(caller, e); refused != nil {
		return k.answer(ctx, refused)
	}
	return k.answer(ctx, m.store.View(ctx, func(tx *store.Tx) error { return checkLost(tx, uri, store.Micros(k.now()), e) }))
}

// checkLost refuses a bot, because no person would have seen the members.
func checkLost(tx *store.Tx, uri wire.URI, now int64, e audit.Entry) error {
	if uri.Host != e.Org || uri.Kind != wire.Resources || membership.IsBot(e.Actor) {
		return refuse(e, forbidden, "only a person of its domain can recreate a resource")
	}
	var exists, restored bool
	if err := tx.One(checkResource, []any{uri.ID.String(), e.Org, now - recoveryPeriod.Microseconds()}, &exists, &restored); err != nil || restored && !exists {
		return err
	}
	return refuse(e, wire.Refuse(wire.StatusConflict, "the resource is not lost"), "not lost")
}

// insertResource adds the row of a new resource, which takes the ID of a lost one if that is set.
func insertResource(tx *store.Tx, with wire.NewResource, now int64, e audit.Entry) (id string, err error) {
	id, isLost := wire.NewID().String(), with.Lost != (wire.URI{})
	if isLost {
		id, err = with.Lost.ID.String(), checkLost(tx, with.Lost, now, e)
	}
	if err == nil {
		_, err = tx.Exec(addResource, id, e.Org, e.Actor, now, with.Moderated)
	}
	if err == nil && with.ReservedFor != "" {
		_, err = tx.Exec(setReservation, with.ReservedFor, id)
	}
	if err == nil && isLost {
		_, err = tx.Exec(putConfirmation, id, e.Actor, now, now)
	}
	return id, err
}

// markConfirmed records who has confirmed the members of a restored resource. It rotates the key,
// because a member whom the KMS has forgotten may have the current one. The first confirmation stands.
func (m *Memberships) markConfirmed(ctx context.Context, caller wire.Caller, uri wire.URI) error {
	k := m.ring
	e := k.entry(caller, "resource.mark", uri)
	e.Resource, e.Reason = uri.String(), string(wire.MarkConfirmed)
	if refused := k.mayWrite(caller, e); refused != nil {
		return k.answer(ctx, refused)
	}
	return k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		r, err := k.mayFetch(tx, caller, k.local(uri), e)
		if err == nil {
			err = r.checkChange(caller, membership.Manage, e)
		}
		if err != nil {
			return err
		}
		recovery, err := readRecovery(tx, r.id)
		if err != nil || recovery.ConfirmedBy != "" {
			return err
		} else if recovery.Restored.IsZero() {
			return refuse(e, wire.Refuse(wire.StatusConflict, "the resource has not been restored"), "not restored")
		}
		at := max(store.Micros(k.now()), store.Micros(recovery.Restored)) // the clocks of two nodes may differ
		if _, err := tx.Exec(putConfirmation, r.id, e.Actor, at, 0); err != nil {
			return err
		}
		if _, err := k.log.Append(tx, e); err != nil {
			return err
		}
		return k.renew(tx, caller, &r)
	}))
}
