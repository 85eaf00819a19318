package signaling

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/roomcopy"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// siteLink is a site's view of the database.
type siteLink struct {
	roomSync
	cut atomic.Bool
}

func (l *siteLink) ReadRooms(ctx context.Context, rooms []string) (roomcopy.Snapshot, error) {
	if l.cut.Load() {
		return roomcopy.Snapshot{}, store.ErrUnavailable
	}
	return l.roomSync.ReadRooms(ctx, rooms)
}

func (l *siteLink) MergeRoom(ctx context.Context, e roomcopy.Entry) error {
	if l.cut.Load() {
		return store.ErrUnavailable
	}
	return l.roomSync.MergeRoom(ctx, e)
}

func TestSiteChangesAreMerged(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, db, ids, dir := t.Context(), e.Open(t, Domain), id.NewRooms([32]byte{1}), t.TempDir()
		center, site := NewRooms(ids, db), NewRooms(ids, db)
		link, tasks := &siteLink{roomSync: roomSync{svc: &Service{cfg: Config{Rooms: site}}, db: center.db.Monitor}}, run.NewGroup(ctx)
		t.Cleanup(func() { _ = tasks.Stop() })
		restart := func(lifetime time.Duration) {
			_ = tasks.Stop()
			site.copy.Store(roomcopy.New(roomcopy.Config{
				Database: link, Disk: labmust.Get(localcopy.Open(dir, [32]byte{}, lifetime))(t), Log: slog.Default(),
				IsCutOff: link.cut.Load, HasMeeting: func(string) bool { return false }, Share: func(roomcopy.Entry) {},
			}))
			tasks = run.NewGroup(ctx)
			tasks.Go("all", site.getCopy().FollowAll)
			tasks.Go("active", site.getCopy().FollowActive)
		}
		both, one, closed, lobby := ids.New(), ids.New(), ids.New(), Door{Door: wire.Door{Lobby: true}}
		for _, room := range []string{both, one, closed} {
			labmust.Succeed(t, center.SetDoor(ctx, room, lobby))
		}
		restart(time.Hour)
		labmust.Eventually(t, func() error {
			_, err := os.Stat(dir + "/local-copy/rooms")
			return err
		})
		if _, copied := site.getCopy().Get(one); copied {
			t.Error("the copy answers in place of the database")
		}

		link.cut.Store(true)
		unowned := labmust.Get(site.Create(ctx))(t)
		labmust.Get(site.Lookup(ctx, unowned))(t)
		if _, err := center.Lookup(ctx, unowned); err == nil {
			t.Error("the center opens a room whose policies it cannot know")
		}
		created := labmust.Get(site.createWithOrigin(ctx, roomOrigin{organization: "example.org"}, false))(t)
		labmust.Get(site.mergeOrigin(ctx, created, roomOrigin{guarded: true, organization: "example.org"}))(t)
		code, _, err := site.Code(ctx, created, time.Now().Add(time.Hour))
		labmust.Succeed(t, errors.Join(err, site.SetDoor(ctx, created, lobby), site.SetDoor(ctx, one, Door{}), site.Close(ctx, closed),
			site.SetDoor(ctx, both, Door{Barred: []string{"site"}}), center.SetDoor(ctx, both, Door{wire.Door{Locked: true}, []string{"center"}, 0}),
			site.SetEncryptionPolicy(ctx, both, EncryptionPolicy{Level: wire.EncryptionOff}), center.requireEncryption(ctx, both, false),
			center.SetEncryptionPolicy(ctx, one, EncryptionPolicy{Level: wire.EncryptionOff}), site.requireEncryption(ctx, one, false)))
		if _, err := center.Lookup(ctx, created); err == nil || labmust.Get(site.Find(ctx, code))(t) != created {
			t.Fatal("the new room is not local to the site")
		}
		labmust.Succeed(t, tasks.Stop(), os.Rename(dir+"/local-copy/changes", dir+"/changes"))
		if restart(time.Hour); site.getCopy().CanServe() {
			t.Error("a copy answers without the site's changes")
		}
		labmust.Succeed(t, tasks.Stop(), os.Rename(dir+"/changes", dir+"/local-copy/changes"))
		restart(time.Nanosecond)
		if _, copied := site.getCopy().Get(one); copied || site.getCopy().CanServe() {
			t.Error("an expired copy answers")
		}

		link.cut.Store(false)
		labmust.Eventually(t, func() error {
			got := labmust.Get(link.ReadRooms(ctx, []string{both, one, closed, created}))(t).Rooms
			if slices.Contains([]bool{
				got[both].Locked, strings.HasSuffix(got[both].Barred, " center site"), got[both].Encryption == "required",
				!got[one].Lobby, got[one].Encryption == "required", got[closed].Closure == reasonClosed,
				got[created].Lobby, got[created].Guarded, got[created].Code == code,
			}, false) {
				return fmt.Errorf("the database has %+v", got)
			}
			_, err := center.Lookup(ctx, unowned)
			return err
		})
	})
}

// loggedRooms is an activity log.
type loggedRooms struct {
	CreationLog
	rooms []string
}

func (l loggedRooms) ListCreated(context.Context, string) ([]string, error) { return l.rooms, nil }

func TestCopyHasRoomsThatOnlyTheActivityLogKnows(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ids := id.NewRooms([32]byte{1})
		rooms := NewRooms(ids, e.Open(t, Domain))
		unused, withLobby, lost := labmust.Get(rooms.Create(t.Context()))(t), ids.New(), ids.NewMarked()
		labmust.Succeed(t, rooms.SetDoor(t.Context(), withLobby, Door{Door: wire.Door{Lobby: true}}))
		cfg := Config{Rooms: rooms, Creators: loggedRooms{rooms: []string{unused, withLobby, lost, unused}}}
		link := roomSync{svc: &Service{cfg: cfg}, db: rooms.db.Monitor, logRead: new(atomic.Bool)}
		got := labmust.Get(link.ReadRooms(t.Context(), nil))(t).Rooms
		if len(got) != 2 || !got[unused].HasOrigin || got[withLobby].Lobby == got[unused].Lobby {
			t.Errorf("the copy has %+v, want %s and %s", got, unused, withLobby)
		}
	})
}
