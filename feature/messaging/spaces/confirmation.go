package spaces

import (
	"context"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var (
	listMemberChanges = Domain.Query(`SELECT account, at, 0 FROM msg_expired_change WHERE space = ?
		UNION ALL SELECT accounts, created, sequence FROM msg_message WHERE space = ? AND accounts <> '' AND kind <> 'text' ORDER BY 3`)
	listExpiringChanges  = Domain.Query(`SELECT accounts, created, sequence FROM msg_message WHERE space = ? AND sequence <= ? AND accounts <> '' AND kind <> 'text' ORDER BY 3`)
	putExpiredChange     = Domain.Query(`INSERT INTO msg_expired_change (space, account, at) VALUES (?, ?, ?) ON CONFLICT (space, account) DO UPDATE SET at = excluded.at`)
	deleteExpiredChanges = Domain.Query(`DELETE FROM msg_expired_change WHERE account = ?`)
)

// changeTimes has the time at which each account has last joined or left a space.
type changeTimes map[string]time.Time

func (c changeTimes) scanRow(row store.Row) (sequence int64, err error) {
	var accounts string
	var at int64
	err = row.Scan(&accounts, &at, &sequence)
	for account := range strings.FieldsSeq(accounts) {
		c[account] = store.Time(at)
	}
	return sequence, err
}

// ListTimes lets a client tell whether this list of members is newer than that of a restored KMS.
func (m Members) ListTimes(ctx context.Context, actor, id string) (out wire.MemberTimes, err error) {
	err = m.cfg.view(ctx, actor, id, func(tx *store.Tx, _ wire.Space) error {
		times := changeTimes{}
		_, err := store.All(tx, listMemberChanges, []any{id, id}, times.scanRow)
		out.Changed = times
		return err
	})
	return out, err
}

// keepChangeTimes saves the times of the notices that are about to expire. Without them, clients would
// bring back a removed member whom a restored KMS still lists.
func keepChangeTimes(tx *store.Tx, space string, through int64) error {
	times := changeTimes{}
	if _, err := store.All(tx, listExpiringChanges, []any{space, through}, times.scanRow); err != nil {
		return err
	}
	for account, at := range times {
		if _, err := tx.Exec(putExpiredChange, space, account, store.Micros(at)); err != nil {
			return err
		}
	}
	return nil
}

// ForgetChangeTimes deletes what remains of the expired notices about an account.
func ForgetChangeTimes(tx *store.Tx, account string) error {
	_, err := tx.Exec(deleteExpiredChanges, account)
	return err
}

// AnnounceConfirmation makes the clients of all members ask the KMS again. It records no name:
// only the KMS says who has confirmed the members.
func (m Members) AnnounceConfirmation(ctx context.Context, actor, id string) error {
	return m.cfg.update(ctx, actor, id, func(t *transaction) error {
		if wire.DomainOf(actor) != t.space.Domain {
			return wire.Errorf(wire.CodeForbidden, "only accounts of %s can confirm the members of this space", t.space.Domain)
		}
		return t.broadcast(wire.Event{Type: wire.TypeSpace})
	})
}
