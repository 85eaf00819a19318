package signaling

import (
	"cmp"
	"context"
	"log/slog"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/roomgate"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	inventoryColumns = `SELECT r.room, o.room IS NOT NULL, COALESCE(o.guarded, 0), COALESCE(o.organization, ''), COALESCE(o.application, ''),
		COALESCE(a.owner, ''), COALESCE(e.policy, ''), COALESCE(e.zero_trust, 0) FROM `
	inventoryJoins = ` r LEFT JOIN room_origin o ON o.room = r.room LEFT JOIN room_access a ON a.room = r.room
		LEFT JOIN room_encryption e ON e.room = r.room ORDER BY r.room`
)

var (
	selectInventoryRoom = Domain.Query(inventoryColumns + `(SELECT CAST(? AS TEXT) AS room)` + inventoryJoins)
	selectInventoryPage = Domain.Query(inventoryColumns + `(
		SELECT room FROM room_origin s WHERE room > ? AND NOT EXISTS (SELECT 1 FROM closed_room x WHERE x.room = s.room) UNION
		SELECT room FROM room_access s WHERE room > ? AND NOT EXISTS (SELECT 1 FROM closed_room x WHERE x.room = s.room)
		ORDER BY room LIMIT ?)` + inventoryJoins)
)

// Inventory describes the open rooms to an operator, whether or not they have a meeting. It changes no room.
type Inventory struct{ Service *Service }

// RoomSummary describes an open room.
type RoomSummary struct {
	Room               string
	Encryption         EncryptionPolicy // as a client that joins now would find it
	Guarded, Active    bool
	Owner, Application string
}

type inventoryRow struct {
	RoomSummary
	hasOrigin    bool
	organization string
}

func scanInventoryRow(row store.Row) (r inventoryRow, err error) {
	var guarded, zeroTrust int64
	var level string
	err = row.Scan(&r.Room, &r.hasOrigin, &guarded, &r.organization, &r.Application, &r.Owner, &level, &zeroTrust)
	r.Guarded, r.Encryption = guarded != 0, EncryptionPolicy{Level: wire.EncryptionPolicy(level), ZeroTrust: zeroTrust != 0}
	return r, err
}

// Add makes a new room appear in the list before its first meeting. Only an unguarded room without an
// owner needs that, and it works without the row.
func (v Inventory) Add(ctx context.Context, room string) {
	db := v.Service.cfg.Rooms.db
	if db == nil || !db.Available() { // a site that is cut off stores its rooms when it returns
		return
	}
	if err := db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(insertRoom, room)
		return err
	}); err != nil {
		v.Service.log.Warn("signaling: a new room is not listed until its first meeting", slog.Any("error", err))
	}
}

// Get describes one room.
func (v Inventory) Get(ctx context.Context, room string) (RoomSummary, error) {
	room, err := v.Service.cfg.Rooms.Lookup(ctx, room)
	if err != nil {
		return RoomSummary{}, err
	}
	rows, err := v.readRows(ctx, selectInventoryRoom, room)
	if err != nil {
		return RoomSummary{}, err
	}
	return v.summarize(ctx, rows[0], map[string]EncryptionPolicy{})
}

// List returns up to limit rooms in the order of their IDs. after is empty, or the ID or the reference
// of the last room of the previous page.
func (v Inventory) List(ctx context.Context, after string, limit int) (rooms []RoomSummary, err error) {
	ids, minimums := v.Service.cfg.Rooms.ids, map[string]EncryptionPolicy{}
	if after != "" {
		var ok bool
		if after, ok = ids.Resolve(after); !ok {
			return nil, errRoomNotFound
		}
	}
	for {
		rows, err := v.readRows(ctx, selectInventoryPage, after, after, int64(limit))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			// Nobody can enter the room of a replaced seed, or a marked room whose origin is lost.
			if _, ok := ids.Parse(row.Room); !ok || ids.IsMarked(row.Room) && !row.hasOrigin {
				continue
			}
			summary, err := v.summarize(ctx, row, minimums)
			if rooms = append(rooms, summary); err != nil || len(rooms) == limit {
				return rooms, err
			}
		}
		if len(rows) < limit {
			return rooms, nil
		}
		after = rows[len(rows)-1].Room
	}
}

func (v Inventory) readRows(ctx context.Context, query store.Query, args ...any) (rows []inventoryRow, err error) {
	db := v.Service.cfg.Rooms.db
	if db == nil {
		return nil, ErrDatabaseUnavailable
	}
	err = db.View(ctx, func(tx *store.Tx) (err error) {
		rows, err = store.All(tx, query, args, scanInventoryRow)
		return err
	})
	return rows, err
}

// summarize adds what a row lacks. minimums keeps the minimum policy of each organization.
func (v Inventory) summarize(ctx context.Context, row inventoryRow, minimums map[string]EncryptionPolicy) (_ RoomSummary, err error) {
	cfg := &v.Service.cfg
	minimum, known := minimums[row.organization]
	if !known {
		if minimum, err = cfg.findRoomMinimum(ctx, roomgate.NoOperation, row.organization); err != nil {
			return RoomSummary{}, err
		}
		minimums[row.organization] = minimum
	}
	row.Encryption = cmp.Or(row.Encryption, cfg.DefaultEncryption).atLeast(minimum)
	row.Guarded = row.Guarded || cfg.Rooms.ids.IsGuarded(row.Room)
	row.Active = cfg.Rooms.env.HasMeeting != nil && cfg.Rooms.env.HasMeeting(row.Room)
	return row.RoomSummary, nil
}
