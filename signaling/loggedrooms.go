package signaling

import (
	"context"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
)

var insertRooms = Domain.Query(`WITH r (room) AS (VALUES (CAST(? AS TEXT))` + strings.Repeat(`, (?)`, roomsPerRead-1) + `)
	INSERT INTO room_origin (room, guarded, organization) SELECT room, 0, '' FROM r WHERE room <> '' ON CONFLICT (room) DO NOTHING`)

// storeLoggedRooms gives a row to the rooms that only the activity log knows, so that a site's copy has
// them. A single server and version 1.1.0 store nothing for an unused room without settings.
func (s roomSync) storeLoggedRooms(ctx context.Context, stored map[string]roomcopy.Record) error {
	log := s.svc.cfg.Creators
	if log == nil || len(stored) >= maxCopiedRooms {
		return nil
	}
	var rooms []string
	if err := s.db.Do(ctx, func(ctx context.Context) (err error) {
		rooms, err = log.ListCreated(ctx, "")
		return err
	}); err != nil {
		return err
	}
	rooms = slices.DeleteFunc(rooms, func(room string) bool {
		_, isStored := stored[room]
		return isStored || s.svc.cfg.Rooms.ids.IsMarked(room) // a marked room without its rules stays closed
	})
	for batch := range slices.Chunk(rooms[:min(len(rooms), maxCopiedRooms-len(stored))], roomsPerRead) {
		if err := s.db.Update(ctx, func(tx *store.Tx) error {
			_, err := tx.Exec(insertRooms, padBatch(batch)...)
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}
