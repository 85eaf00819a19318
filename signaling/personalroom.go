package signaling

import (
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
)

var selectRoomUsed = Domain.Query(`SELECT EXISTS (SELECT 1 FROM room_origin WHERE room = r.room) OR EXISTS (SELECT 1 FROM room_access WHERE room = r.room)
	OR EXISTS (SELECT 1 FROM door WHERE room = r.room) OR EXISTS (SELECT 1 FROM room_encryption WHERE room = r.room)
	OR EXISTS (SELECT 1 FROM room_code WHERE room = r.room) OR EXISTS (SELECT 1 FROM closed_room WHERE room = r.room)
	FROM (SELECT CAST(? AS TEXT) AS room) r`)

// storeFirstPersonal gives an account its first personal room. Its ID is marked, so that the room is
// closed if a restore loses it. The account keeps the ID that derives from its own if that is in use, or
// if another caller acts for it, which leaves its organization unknown.
func (s ownerStore) storeFirstPersonal(caller Caller, tx *store.Tx, account string, guardsNew bool) error {
	ids := s.svc.cfg.Rooms.ids
	derived, organization := ids.Personal(account), caller.GetOrganization()
	room := derived
	var used bool
	if err := tx.One(selectRoomUsed, []any{derived}, &used); err != nil {
		return err
	}
	for retry := !used && organization != "" && caller.GetAccountID() == account; retry; {
		room = ids.NewMarked()
		if err := tx.One(selectRoomUsed, []any{room}, &retry); err != nil {
			return err
		}
	}
	if added, err := tx.Exec(insertPersonal, account, room); err != nil || added == 0 { // a concurrent request has won
		return err
	}
	if _, err := tx.Exec(upsertOwner, room, account); err != nil || used {
		return err
	}
	// The link is permanent, so it must not admit everyone who was ever invited.
	if err := writeDoor(tx, room, newDoor(wire.MeetingRequest{Lobby: true})); err != nil {
		return err
	}
	if room == derived {
		organization = ""
	}
	if err := writeOrigin(tx, room, roomOrigin{guarded: guardsNew, organization: organization}); err != nil || room == derived {
		return err
	}
	// An earlier release may have handed out the derived ID without a record, so that room needs its owner too.
	_, err := tx.Exec(insertOwnership, derived, account, "", true)
	return err
}
