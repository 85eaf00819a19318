package signaling

import (
	"context"
	"log/slog"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const ownedRoomsPage = 100

const (
	ownedColumns = `SELECT a.room, p.room IS NOT NULL AS personal, COALESCE(s.title, ''), COALESCE(NULLIF(a.ends_ms, 0), c.created / 1000, 0) AS used
		FROM room_access a LEFT JOIN personal_room p ON p.room = a.room LEFT JOIN scheduled_meeting s ON s.room = a.room
		LEFT JOIN room_creation c ON c.room = a.room `
)

var (
	selectOwnedRoom  = Domain.Query(ownedColumns + `WHERE a.room = ?`)
	selectOwnedRooms = Domain.Query(ownedColumns + `WHERE a.owner = ? AND a.space = '' AND NOT a.unlisted AND COALESCE(s.account, a.owner) = a.owner
		AND NOT EXISTS (SELECT 1 FROM closed_room x WHERE x.room = a.room) ORDER BY personal DESC, used DESC, a.room LIMIT ? OFFSET ?`)
	closeWithReason = Domain.Query(`INSERT INTO closed_room (room, closed, reason) VALUES (?, ?, ?) ON CONFLICT (room) DO NOTHING`)
	setCloseReason  = Domain.Query(`UPDATE closed_room SET reason = ? WHERE room = ? AND reason = ''`)
)

// OwnedRooms lets a caller manage its rooms, on any node. The caller is an account, also as
// the moderator of a space, or an application. Another owner's room is refused like an unknown one.
type OwnedRooms struct{ Service *Service }

// List returns a page of the calling account's open rooms, without unlisted ones and those of spaces.
func (m OwnedRooms) List(ctx context.Context, caller Caller, offset int) (wire.OwnedRooms, error) {
	s := m.Service
	account, db := caller.GetOwnerID(), s.access.findDatabase()
	if account == "" || db == nil {
		return wire.OwnedRooms{}, refuse(wire.Unauthorized, "the list of rooms requires an account", "sign in")
	}
	var rooms []wire.OwnedRoom
	err := s.recordRoomsAs(ctx, caller, account)
	if err == nil {
		err = db.View(ctx, func(tx *store.Tx) (err error) {
			rooms, err = store.All(tx, selectOwnedRooms, []any{account, int64(ownedRoomsPage + 1), int64(max(offset, 0))}, scanOwnedRoom)
			return err
		})
	}
	if err != nil {
		return wire.OwnedRooms{}, s.public(err, "list the rooms")
	}
	return wire.OwnedRooms{Rooms: append([]wire.OwnedRoom{}, rooms[:min(len(rooms), ownedRoomsPage)]...), More: len(rooms) > ownedRoomsPage}, nil
}

func scanOwnedRoom(row store.Row) (r wire.OwnedRoom, err error) {
	err = row.Scan(&r.Room, &r.Personal, &r.Title, &r.UsedAt)
	r.UsedAt = min(r.UsedAt, time.Now().UnixMilli())
	return r, err
}

// Get describes an open room.
func (m OwnedRooms) Get(ctx context.Context, caller Caller, room string) (wire.OwnedRoom, error) {
	r, err := m.authorizeCaller(ctx, caller, room)
	if err == nil {
		err = r.rooms.checkOpen(ctx, r.id)
	}
	var found []wire.OwnedRoom
	if err == nil {
		err = r.rooms.db.View(ctx, func(tx *store.Tx) (err error) {
			found, err = store.All(tx, selectOwnedRoom, []any{r.id}, scanOwnedRoom)
			return err
		})
	}
	if err != nil {
		return wire.OwnedRoom{}, m.Service.public(err, "look up the room")
	}
	described := append(found, wire.OwnedRoom{Room: r.id})[0] // an application's unused room has no row
	described.Space = r.owner.space
	return described, nil
}

// Close closes a room permanently, cancels what is scheduled in it, and ends its meeting. It can be
// repeated.
func (m OwnedRooms) Close(ctx context.Context, caller Caller, room string) error {
	r, err := m.authorizeCaller(ctx, caller, room)
	if err == nil {
		err = r.close(ctx)
	}
	if err != nil {
		return m.Service.public(err, "close the room")
	}
	return nil
}

// ReplaceLink moves a room's settings and schedule to a new room ID and code, and ends its meeting.
// The earlier link, code and tokens admit nobody. The frontend fills in the URL.
func (m OwnedRooms) ReplaceLink(ctx context.Context, caller Caller, room string) (link wire.ReplacedLink, err error) {
	r, err := m.authorizeCaller(ctx, caller, room)
	if err == nil {
		link, err = r.replaceLink(ctx)
	}
	if err != nil {
		return wire.ReplacedLink{}, m.Service.public(err, "replace the link")
	}
	return link, nil
}

// authorizeCaller returns a room that the caller may manage.
func (m OwnedRooms) authorizeCaller(ctx context.Context, caller Caller, room string) (r managedRoom, err error) {
	s, owners := m.Service, ownerStore{m.Service}
	r = managedRoom{svc: s, rooms: s.cfg.Rooms, caller: caller, account: caller.GetOwnerID()}
	var key apptoken.Key
	if apptoken.IsKey(caller.Bearer) {
		var refusal *wire.Error
		if key, refusal = s.cfg.authenticateKey(ctx, caller.Bearer); refusal != nil {
			return r, refusal
		}
		r.caller.Issuer = newKeyIssuer(key)
	} else if r.account == "" {
		return r, refuse(wire.Unauthorized, "only a room's owner can manage it", "sign in, or send the application's API key")
	} else if err := s.recordRoomsAs(ctx, caller, r.account); err != nil {
		return r, err
	}
	var allowed bool
	if s.access.findDatabase() != nil {
		r.id, allowed = r.rooms.parseStored(room)
	}
	if allowed && key.Application != "" {
		var origin roomOrigin
		origin, err = r.rooms.loadOrigin(ctx, r.id, nil)
		allowed = origin.application == key.Application
	} else if allowed {
		r.owner, err = owners.load(ctx, r.id, nil)
		allowed = r.owner.isManager(r.account)
	}
	if err == nil && !allowed {
		err = owners.countRefusal(errRoomNotFound)
	}
	return r, err
}

// managedRoom is a room that the caller of a request may manage.
type managedRoom struct {
	svc     *Service
	rooms   *Rooms
	id      string
	owner   ownership
	caller  Caller
	account string // of the caller; empty for an application
}

func (r managedRoom) getSchedule() *Schedule { return &Schedule{r.svc, scheduleStore{r.rooms}} }

func (r managedRoom) close(ctx context.Context) error {
	schedule := r.getSchedule()
	scheduled, err := schedule.store.findRoom(ctx, r.id)
	if err != nil && !isUnscheduled(err) {
		return err
	}
	var closed int64
	if err := r.rooms.db.Update(ctx, func(tx *store.Tx) (err error) {
		if closed, err = tx.Exec(closeWithReason, r.id, store.Micros(time.Now()), reasonClosed); err == nil && closed > 0 {
			_, err = tx.Exec(advanceRevision, r.id)
		} else if err == nil { // a canceled meeting may still be running
			_, err = tx.Exec(setCloseReason, reasonClosed, r.id)
		}
		return err
	}); err != nil {
		return err
	}
	r.announceClosure(ctx, "close-room")
	if closed > 0 && scheduled.room != "" {
		schedule.notifyInvitees(ctx, r.caller, r.id)
		schedule.mailCancellation(ctx, r.caller, scheduled)
	}
	return nil
}

// announceClosure advances the revision of the grants, at which the room's meeting, on whichever node,
// reads that it has to end.
func (r managedRoom) announceClosure(ctx context.Context, action string) {
	s := r.svc
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()
	if grants := s.cfg.Grants; grants != nil {
		if err := grants.RevokeRoom(ctx, r.id, ""); err != nil { // the meeting then ends within renewalInterval
			_ = s.public(err, "update the list of grants")
		}
	}
	s.log.Info("signaling: room closed by its owner", slog.String("room", r.id), slog.String("action", action))
	s.lives.note(LifeEvent{Type: Moderated, Room: r.id, By: Person{Account: r.account}, Why: action})
}
