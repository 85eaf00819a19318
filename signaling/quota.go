package signaling

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// quotaWindow is the period in which an account's new rooms are counted. Rooms have no end, so a
// limit on their total would eventually stop every user.
const quotaWindow = 24 * time.Hour

var (
	countRecentRooms   = Domain.Query(`SELECT count(*) FROM room_creation WHERE account = ? AND created > ?`)
	insertRoomCreation = Domain.Query(`INSERT INTO room_creation (room, account, created) VALUES (?, ?, ?) ON CONFLICT (room) DO NOTHING`)
	countCreatorCodes  = Domain.Query(`SELECT count(*) FROM room_code c JOIN room_creation r ON r.room = c.room
		WHERE r.account = (SELECT account FROM room_creation WHERE room = ?) AND NOT EXISTS (SELECT 1 FROM closed_room WHERE closed_room.room = c.room)`)
)

// SetAccountRules names the organization of the rooms that no account has created. If maxRooms is
// not 0, it limits the rooms that one account creates in 24 hours, and those of its rooms that have
// a short code; that needs a store. Call it before the Rooms is used.
func (r *Rooms) SetAccountRules(organization string, maxRooms int) {
	r.organization, r.quota.maxRooms = organization, maxRooms
}

// accountQuota limits the rooms and short codes of each account, across all nodes.
type accountQuota struct {
	maxRooms int // 0: no limit
	refusals atomic.Int64
}

// chargeRoom counts a new room toward the limit of its creator, or refuses it.
func (r *Rooms) chargeRoom(ctx context.Context, account, room string) error {
	if r == nil || r.db == nil || r.quota.maxRooms == 0 || account == "" {
		return nil
	}
	if _, copied := r.getCopy().Get(room); copied && r.getCopy().CountNew(account) < r.quota.maxRooms {
		return nil
	}
	return r.quota.countRefusal(r.db.Update(ctx, func(tx *store.Tx) error {
		var count int
		if err := tx.One(countRecentRooms, []any{account, store.Micros(time.Now().Add(-quotaWindow))}, &count); err != nil {
			return err
		}
		if count >= r.quota.maxRooms {
			return refuse(wire.TooMany, fmt.Sprintf("an account can create at most %d rooms in 24 hours", r.quota.maxRooms),
				"use an existing room or your personal room, or ask the operator to raise media.max_rooms_per_account")
		}
		_, err := tx.Exec(insertRoomCreation, room, account, store.Micros(time.Now()))
		return err
	}))
}

// checkCodes refuses a new short code if the room's creator has too many. The caller's account does
// not matter, because a guest can request a code too.
func (q *accountQuota) checkCodes(tx *store.Tx, room string) error {
	if q.maxRooms == 0 {
		return nil
	}
	var count int
	if err := tx.One(countCreatorCodes, []any{room}, &count); err != nil || count < q.maxRooms {
		return err
	}
	return refuse(wire.TooMany, fmt.Sprintf("at most %d rooms of one account can have a meeting code", q.maxRooms), "share the meeting link, or wait until a code has expired")
}

// countRefusal counts an error that reports a limit, and returns any error unchanged.
func (q *accountQuota) countRefusal(err error) error {
	if errors.Is(err, &wire.Error{Code: wire.TooMany}) || errors.Is(err, errScheduleFull) {
		q.refusals.Add(1)
	}
	return err
}
