package signaling

import (
	"log/slog"
	"os"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/signaling/internal/removal"
	"github.com/sotto-edge/sotto/signaling/wire"
	labmust "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestEndDuringAnOutageSurvivesARestart(t *testing.T) {
	killed := t.TempDir() // the disk at the moment of the host's reply
	var room, person string
	var before Door
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		path := t.TempDir()
		dir := labmust.Get(localcopy.OpenLasting(path, [32]byte{}))(t)
		w := newWorld(t, func(c *Config) {
			c.Rooms.outageFiles = dir
			failPolicyWrites(&down)(c)
		})
		host, ann := w.member("Host", true), w.member("Ann", false)
		host.setDoor(false, true)
		room, before = w.room, labmust.Get(w.rooms.Door(t.Context(), w.room))(t)
		person = w.svc.room(room).member(ann.join.Participant).principal.credential.Admission.Person
		down.Store(true)
		host.refused(wire.Unavailable, &wire.Moderate{Action: wire.ActionRemove, Participant: ann.join.Participant})
		must[*wire.EndMeetingOK](host, &wire.EndMeeting{})
		labmust.Succeed(t, os.CopyFS(killed, os.DirFS(path)))
		down.Store(false)
		advanceClock(3 * time.Second)
		if names := dir.List("*"); len(names) > 0 {
			t.Errorf("%q remain although the database has the records", names)
		}
	})

	lockedAgain := before
	synctest.Test(t, func(t *testing.T) { // the records age by the clock of the first bubble
		lockedAgain.changeRemovals(func(list *removal.List) {
			lock := list.FindRestriction(removal.Lock)
			list.Restrict(removal.Lock, removal.Restriction{Epoch: lock.Epoch + 1, AtMs: lock.AtMs + 1})
		})
		db := storetest.SQLite.Open(t, Domain)
		for wantLocked, stored := range map[bool]Door{false: before, true: lockedAgain} {
			path := t.TempDir()
			labmust.Succeed(t, os.CopyFS(path, os.DirFS(killed)), os.WriteFile(path+"/"+unstoredPrefix+"damaged", nil, 0o600))
			rooms, dir := NewRooms(nil, db), labmust.Get(localcopy.OpenLasting(path, [32]byte{}))(t)
			labmust.Succeed(t, rooms.SetDoor(t.Context(), room, stored), rooms.KeepRemovals(t.Context(), db, dir, slog.New(slog.DiscardHandler)))
			door := labmust.Get(rooms.Door(t.Context(), room))(t)
			record, _ := door.parseRemovals().Find(person)
			if !door.parseRemovals().EndsMeeting(1) || record.Cause != removal.ByHost || door.Locked != wantLocked || len(dir.List("*")) > 0 {
				t.Errorf("want locked %t: the room has %+v, and the disk %q", wantLocked, door, dir.List("*"))
			}
		}
	})
}
