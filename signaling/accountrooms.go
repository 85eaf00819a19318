package signaling

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const isTransferableRoom = `owner = ? AND space = '' AND NOT unlisted
	AND NOT EXISTS (SELECT 1 FROM personal_room p WHERE p.room = room_access.room)
	AND NOT EXISTS (SELECT 1 FROM closed_room c WHERE c.room = room_access.room)
	AND NOT EXISTS (SELECT 1 FROM scheduled_meeting s WHERE s.room = room_access.room AND s.account <> room_access.owner)`

var (
	selectPersonal = Domain.Query(`SELECT room FROM personal_room WHERE account = ?`)
	insertPersonal = Domain.Query(`INSERT INTO personal_room (account, room) VALUES (?, ?) ON CONFLICT DO NOTHING`)
	movePersonal   = Domain.Query(`UPDATE personal_room SET room = ? WHERE room = ?`)
	// A reset of the links may have been part of a transfer, so such a room does not go to its creator.
	claimForCreator = Domain.Query(`INSERT INTO room_access (room, owner) VALUES (?, ?)
		ON CONFLICT (room) DO UPDATE SET owner = excluded.owner WHERE room_access.owner = '' AND room_access.links = 0`)
	transferRooms     = Domain.Query(`UPDATE room_access SET owner = ?, links = ? WHERE ` + isTransferableRoom)
	countFurtherRooms = Domain.Query(`SELECT count(*) FROM room_access WHERE ` + isTransferableRoom + `
		AND NOT EXISTS (SELECT 1 FROM scheduled_meeting s WHERE s.room = room_access.room AND s.ends > ?)`)
	transferPastMeetings = Domain.Query(`UPDATE scheduled_meeting SET account = ? WHERE account = ? AND ends <= ?`)
)

// readPersonal returns an account's personal room. Until one is stored, it derives from the account's ID.
func (r *Rooms) readPersonal(ctx context.Context, account string) (room string, stored bool, err error) {
	if room = r.ids.Personal(account); r.db == nil {
		return room, false, nil
	}
	if copied := r.getCopy().Find(func(c roomcopy.Record) bool { return c.PersonalOf == account }); copied != "" {
		return copied, true, nil
	}
	err = r.db.View(ctx, func(tx *store.Tx) error { return tx.One(selectPersonal, []any{account}, &room) })
	if errors.Is(err, store.ErrNone) {
		return room, false, nil
	}
	return room, err == nil, err
}

// RecordRooms stores an account as the owner of its personal room, and of the rooms that only the
// activity log attributes to it. The row in personal_room marks that as done.
func (s *Service) RecordRooms(ctx context.Context, account string) error {
	return s.recordRoomsAs(ctx, Caller{}, account)
}

// recordRoomsAs is RecordRooms for a request, whose caller may be the account itself.
func (s *Service) recordRoomsAs(ctx context.Context, caller Caller, account string) error {
	return ownerStore{s}.storeFirstRooms(ctx, caller, account, s.cfg.chooseGuard(wire.MeetingRequest{}))
}

// storeFirstRooms is recordRoomsAs with the choice whether to guard a personal room that is new.
func (s ownerStore) storeFirstRooms(ctx context.Context, caller Caller, account string, guardsNew bool) error {
	db := s.svc.access.findDatabase()
	if db == nil {
		return nil
	}
	_, stored, err := s.svc.cfg.Rooms.readPersonal(ctx, account)
	if err != nil || stored {
		return err
	}
	var created []string
	if log := s.svc.cfg.Creators; log != nil {
		if created, err = log.ListCreated(ctx, account); err != nil {
			return fmt.Errorf("signaling: find an account's rooms in the activity log: %w", err)
		}
	}
	return db.Update(ctx, func(tx *store.Tx) error {
		for _, room := range created {
			if _, err := tx.Exec(claimForCreator, room, account); err != nil {
				return err
			}
		}
		return s.storeFirstPersonal(caller, tx, account, guardsNew)
	})
}

// RefreshOwners makes the meetings on this node read their owners again, after RecordRooms for a leaver.
func (s *Service) RefreshOwners() { s.access.ownerRevision.Add(1) }

// openPersonal returns an account's personal room. One that was closed, or whose ID is of a replaced
// seed, gets a successor.
func (s ownerStore) openPersonal(ctx context.Context, caller Caller, account string, guardsNew bool) (string, error) {
	cfg := &s.svc.cfg
	if err := s.storeFirstRooms(ctx, caller, account, guardsNew); err != nil && !errors.Is(err, ErrDatabaseUnavailable) {
		return "", err
	}
	room, err := cfg.Rooms.Personal(ctx, account)
	if err != nil {
		return "", err
	}
	canonical, err := cfg.Rooms.Lookup(ctx, room)
	rooms := cfg.Rooms
	if rooms.db == nil || !errors.Is(err, &wire.Error{Code: wire.RoomClosed}) && !errors.Is(err, errRoomNotFound) {
		return canonical, err
	}
	successor, err := rooms.createSuccessor(ctx, room, account)
	if err != nil {
		return "", err
	}
	err = rooms.db.Update(ctx, func(tx *store.Tx) error {
		moved, err := tx.Exec(movePersonal, successor, room)
		if err == nil && moved > 0 { // otherwise a concurrent request has won
			_, err = tx.Exec(insertOwnership, successor, account, "", false)
		}
		if err != nil {
			return err
		}
		return tx.One(selectPersonal, []any{account}, &canonical)
	})
	return canonical, err
}

// CountOwned returns how many meetings TransferAll, and how many rooms Service.TransferRooms, would
// take from an account.
func (s *Schedule) CountOwned(ctx context.Context, account string) (meetings, rooms int, err error) {
	entries, err := s.store.listUpcoming(ctx, account)
	if err == nil {
		err = s.store.rooms.db.View(ctx, func(tx *store.Tx) error {
			return tx.One(countFurtherRooms, []any{account, store.Micros(time.Now())}, &rooms)
		})
	}
	if err != nil {
		return 0, 0, s.svc.public(err, "count the rooms")
	}
	return len(entries), rooms, nil
}

// TransferRooms gives a leaver's rooms to another account, ends their tokens, and returns their
// number. It omits the personal room, unlisted rooms and those of spaces. Call Schedule.TransferAll first.
func (s *Service) TransferRooms(ctx context.Context, from, to string) (int, error) {
	var count int64
	err := s.RecordRooms(ctx, from)
	if err == nil {
		err = s.access.findDatabase().Update(ctx, func(tx *store.Tx) (err error) {
			if count, err = tx.Exec(transferRooms, to, nextGeneration(0), from); err == nil {
				_, err = tx.Exec(transferPastMeetings, to, from, store.Micros(time.Now()))
			}
			return err
		})
	}
	if err != nil {
		return 0, s.public(err, "transfer the rooms")
	}
	return int(count), nil
}
