package signaling

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/internal/sharedread"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/wire"
)

//go:embed migrations/*.sql
var migrations embed.FS

// Domain is this package's store schema: permanently closed rooms, admission policies and short
// codes.
var Domain = store.NewDomain("signaling", migrations)

var (
	closeRoom  = Domain.Query(`INSERT INTO closed_room (room, closed) VALUES (?, ?) ON CONFLICT (room) DO NOTHING`)
	insertRoom = Domain.Query(`INSERT INTO room_origin (room, guarded, organization) VALUES (?, 0, '') ON CONFLICT (room) DO NOTHING`)
	roomClosed = Domain.Query(`SELECT ` + closureColumn + ` FROM closed_room c WHERE c.room = ?`)
	getDoor    = Domain.Query(`SELECT lobby, locked, barred, colleagues, history, rules FROM door WHERE room = ?`)
	setDoor    = Domain.Query(`INSERT INTO door (room, lobby, locked, barred, colleagues, history, rules) VALUES (?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT (room) DO UPDATE SET lobby = excluded.lobby, locked = excluded.locked, barred = excluded.barred, colleagues = excluded.colleagues, history = excluded.history,
		rules = excluded.rules`)
)

// Rooms has the rooms of the nodes that share a room key and a store. Room ids are
// self-authenticating, so only closed rooms and rooms with an admission policy are stored.
type Rooms struct {
	ids  *id.Rooms
	db   *roomStore // nil: in memory only
	env  RoomEnvironment
	copy atomic.Pointer[roomcopy.Copy] // answers in place of db while the site is cut off
	// storesAll gives every new room a row. A site cannot tell a room without one from a room that it has missed.
	storesAll atomic.Bool
	// outageFiles keeps the removals that the database lacks. It may be nil.
	outageFiles *localcopy.Dir

	ignoresGuarded bool   // see IgnoreGuardedDefault
	organization   string // see SetAccountRules
	quota          accountQuota

	mu         sync.Mutex
	closed     map[string]bool // without a store
	doors      map[string]Door // the same
	codes      map[string]shortCode
	encryption map[string]EncryptionPolicy
	origins    map[string]roomOrigin
}

// NewRooms returns the Rooms for the ids. Without a store, its state is lost when the process
// ends.
func NewRooms(ids *id.Rooms, db *store.Store) *Rooms {
	r := &Rooms{
		ids: ids, closed: map[string]bool{}, doors: map[string]Door{}, codes: map[string]shortCode{},
		encryption: map[string]EncryptionPolicy{}, origins: map[string]roomOrigin{},
	}
	if db != nil {
		r.db = &roomStore{Monitor: store.NewMonitor(db)}
	}
	return r
}

// RoomEnvironment tells Rooms about the node or cluster that it serves. All fields are optional.
type RoomEnvironment struct {
	// Monitor watches the store, so that calls fail quickly while the database is down.
	Monitor *store.Monitor
	// HasMeeting reports whether a meeting is running in a room. Such a room counts as open while
	// the database is down.
	HasMeeting func(room string) bool
	// CheckCapacity refuses the creation of a room by returning an error.
	CheckCapacity func() error
}

// HasMeeting reports whether a Service serves a meeting in the room with that canonical id.
func HasMeeting(s *Service, room string) bool { return s.room(room) != nil }

// SetEnvironment must be called before the Rooms is used.
func (r *Rooms) SetEnvironment(env RoomEnvironment) {
	r.env = env
	if env.Monitor != nil {
		r.db = &roomStore{Monitor: env.Monitor}
	}
}

// ErrDatabaseUnavailable is the refusal of a request that needs the database while that is down.
var ErrDatabaseUnavailable error = &wire.Error{
	Code: wire.Unavailable, Cause: causes.DatabaseUnavailable, Message: "the server's database is unavailable",
	Hint: "try again later; running meetings continue", RetryAfterMs: 2000,
}

// roomStore turns an outage of the database into a refusal that clients may see.
type roomStore struct {
	*store.Monitor
	reads sharedread.Group[readKey, any]
}

func (s *roomStore) View(ctx context.Context, f func(*store.Tx) error) error {
	return refuseOutage(s.Monitor.View(ctx, f))
}

func (s *roomStore) Poll(ctx context.Context, f func(*store.Tx) error) error {
	return refuseOutage(s.Monitor.Poll(ctx, f))
}

func (s *roomStore) Update(ctx context.Context, f func(*store.Tx) error) error {
	return refuseOutage(s.Monitor.Update(ctx, f))
}

func refuseOutage(err error) error {
	if errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrUnknown) { // as when a full disk fails the commit
		return ErrDatabaseUnavailable
	}
	return err
}

// Create returns the ID of a new room.
func (r *Rooms) Create(ctx context.Context) (string, error) {
	if room, ok := r.getCopy().Create(r.ids.NewMarked); ok { // marked, because the other side lacks its policies
		return room, nil
	}
	if err := r.checkCreation(); err != nil {
		return "", err
	}
	room := r.ids.New()
	if !r.storesAll.Load() {
		return room, nil
	}
	return room, r.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(insertRoom, room)
		return err
	})
}

func (r *Rooms) checkCreation() error {
	if r.db != nil && !r.db.Available() {
		return ErrDatabaseUnavailable
	}
	if r.env.CheckCapacity != nil {
		return r.env.CheckCapacity()
	}
	return nil
}

// Lookup returns the canonical form of a room ID, or an error with the code not_found or room_closed.
func (r *Rooms) Lookup(ctx context.Context, room string) (string, error) {
	proper, ok := r.ids.Parse(room)
	if !ok {
		return "", errRoomNotFound
	}
	read := r.readRoom(ctx, proper, roomRead{})
	closed, reason, err := r.readClosure(ctx, proper, read)
	if err == nil {
		err = r.checkOriginStored(ctx, proper, read)
	}
	if errors.Is(err, ErrDatabaseUnavailable) && r.env.HasMeeting != nil && r.env.HasMeeting(proper) {
		return proper, nil
	}
	if err != nil {
		return "", err
	}
	if closed {
		return "", refuseClosed(reason)
	}
	return proper, nil
}

func (r *Rooms) readClosure(ctx context.Context, room string, read *roomRead) (closed bool, reason string, err error) {
	if c, ok := r.findRecord(room, read); ok {
		return c.Closure != "", c.Closure, nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.closed[room], "", nil
	}
	reason, err = readShared(ctx, r.db, readKey{"closure", room}, func(tx *store.Tx) (reason string, err error) {
		err = tx.One(roomClosed, []any{room}, &reason)
		return reason, err
	})
	if errors.Is(err, store.ErrNone) {
		return false, "", nil
	}
	if err != nil {
		return false, "", fmt.Errorf("signaling: access closed rooms: %w", err)
	}
	return true, reason, nil
}

// Close closes a room permanently. To close a room again changes nothing: a repetition needs no key.
func (r *Rooms) Close(ctx context.Context, room string) error {
	proper, ok := r.ids.Parse(room)
	if !ok {
		return refuse(wire.NotFound, "room not found on this server", "")
	}
	if r.getCopy().Update(proper, func(c *roomcopy.Record) { c.Closure = reasonClosed }) {
		return nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.closed[proper] = true
		return nil
	}
	if err := r.db.Update(ctx, func(tx *store.Tx) error {
		_, err := tx.Exec(closeWithReason, proper, store.Micros(time.Now()), reasonClosed)
		return err
	}); err != nil {
		return fmt.Errorf("signaling: access closed rooms: %w", err)
	}
	return nil
}

// Door returns a room's admission policy; the zero value if none is stored.
func (r *Rooms) Door(ctx context.Context, room string) (Door, error) {
	return r.loadDoor(ctx, room, nil)
}

func (r *Rooms) loadDoor(ctx context.Context, room string, read *roomRead) (Door, error) {
	if c, ok := r.findRecord(room, read); ok {
		return getRecordDoor(c), nil
	}
	if r.db == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.doors[room], nil
	}
	d, err := readShared(ctx, r.db, readKey{"door", room}, func(tx *store.Tx) (Door, error) { return readDoor(tx, room) })
	if err != nil {
		return Door{}, fmt.Errorf("signaling: access the admission policy: %w", err)
	}
	d.Barred = slices.Clone(d.Barred)
	return d, nil
}

func readDoor(tx *store.Tx, room string) (Door, error) {
	var c roomcopy.Record
	err := tx.One(getDoor, []any{room}, &c.Lobby, &c.Locked, &c.Barred, &c.Colleagues, &c.History, &c.Rules)
	if errors.Is(err, store.ErrNone) {
		return Door{}, nil
	}
	return getRecordDoor(c), err
}

func writeDoor(tx *store.Tx, room string, d Door) error {
	number := map[bool]int64{true: 1}
	_, err := tx.Exec(setDoor, room, number[d.Lobby], number[d.Locked], strings.Join(d.Barred, " "), string(d.Colleagues), string(d.History), int64(d.Rules))
	return err
}

// SetDoor stores a room's admission policy.
func (r *Rooms) SetDoor(ctx context.Context, room string, d Door) error {
	return r.updateDoor(ctx, room, func(stored *Door) { *stored = d })
}

// updateDoor changes a room's admission policy atomically. change may be called more than once, and no
// lock is held then.
func (r *Rooms) updateDoor(ctx context.Context, room string, change func(*Door)) error {
	if c, ok := r.getCopy().Get(room); ok {
		d := getRecordDoor(c)
		if change(&d); r.getCopy().Update(room, func(c *roomcopy.Record) { setRecordDoor(c, d) }) {
			return nil
		}
	}
	if r.db == nil {
		d, _ := r.Door(ctx, room) // from memory
		change(&d)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.doors[room] = d
		return nil
	}
	err := refuseOutage(r.getCopy().MergeFirst(ctx, room))
	if err == nil {
		err = r.db.Update(ctx, func(tx *store.Tx) error {
			stored, err := readDoor(tx, room)
			if err != nil {
				return err
			}
			d := stored
			if change(&d); d.Door == stored.Door && d.Rules == stored.Rules && slices.Equal(d.Barred, stored.Barred) {
				return nil
			}
			return writeDoor(tx, room, d)
		})
	}
	if err != nil {
		return fmt.Errorf("signaling: access the admission policy: %w", err)
	}
	return nil
}
