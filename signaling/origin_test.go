package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestNewRoomsAreGuardedAndOldOnesKeepTheirRules(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s := openSchedule(t, e.Migrated(t, Domain))
		s.svc.cfg.Policy = anyoneCreates{}
		restored := openSchedule(t, e.Migrated(t, Domain)) // the same seed, and none of the rooms
		open := func(account string, q wire.MeetingRequest) string {
			t.Helper()
			return require.Get(s.svc.OpenMeeting(t.Context(), signIn(account), q))(t).Room
		}
		schedule := func(unguarded bool) string {
			q := requestInDays(2)
			q.Unguarded = unguarded
			return require.Get(s.Create(t.Context(), signIn("ada"), q))(t).Room
		}
		expect := func(in *Schedule, what, room string, want bool) {
			t.Helper()
			if got := require.Get(IsGuarded(t.Context(), in.svc, room))(t); got != want {
				t.Errorf("%s: guarded is %t, want %t", what, got, want)
			}
		}

		room := open("", wire.MeetingRequest{})
		expect(s, "a new room", room, true)
		expect(restored, "a room that a restore has lost", require.Get(restored.store.rooms.Lookup(t.Context(), room))(t), true)
		if !require.Get(s.store.rooms.loadStoredOrigin(t.Context(), room, nil))(t).guarded {
			t.Error("the guard is not stored, so a node of an earlier release would not enforce it")
		}
		for _, q := range []wire.MeetingRequest{{Lobby: true}, {Lobby: true, Unguarded: true}, {Encryption: wire.EncryptionRequired}} {
			room := require.Get(s.store.rooms.Lookup(t.Context(), open("", q)))(t)
			if _, err := restored.store.rooms.Lookup(t.Context(), room); code(err) != wire.RoomClosed {
				t.Errorf("a restore has lost the rules %+v: %v", q, err)
			}
		}
		expect(s, "a declined room", open("", wire.MeetingRequest{Unguarded: true}), false)
		expect(s, "an earlier release's room without a row", scheduleRoomIDs.New(), false)

		scheduled := schedule(false)
		expect(s, "a scheduled room", scheduled, true)
		expect(s, "its new link", require.Get(OwnedRooms{Service: s.svc}.ReplaceLink(t.Context(), signIn("ada"), scheduled))(t).Room, true)
		expect(s, "a declined scheduled room", schedule(true), false)

		personal := wire.MeetingRequest{Personal: true}
		expect(s, "a personal room", open("bo", personal), true)
		if !require.Get(s.store.rooms.Door(t.Context(), open("bo", personal)))(t).Lobby {
			t.Error("everyone who ever had the link of a personal room enters its later meetings")
		}
		expect(s, "a personal room that a list has created", require.Get(OwnedRooms{Service: s.svc}.List(t.Context(), signIn("cy"), 0))(t).Rooms[0].Room, true)
		if _, err := s.svc.OpenMeeting(t.Context(), signIn("bo"), wire.MeetingRequest{Personal: true, Unguarded: true}); code(err) != wire.Conflict {
			t.Errorf("declining the guard of an existing room: %v", err)
		}
		open("di", wire.MeetingRequest{Personal: true, Unguarded: true})
		expect(s, "an unguarded personal room that is opened again", open("di", personal), false)
		expect(s, "one that the web client opens", open("di", wire.MeetingRequest{Personal: true, Guarded: true}), true)

		s.store.rooms.IgnoreGuardedDefault()
		expect(s, "a room under encryption.guard = false", open("", wire.MeetingRequest{}), false)
		expect(s, "a personal room under that setting", open("ed", personal), false)
	})
}

// A change of the stored text would make every repeated request for a named room fail.
func TestSettingsOfNamedRoomsKeepTheirEncoding(t *testing.T) {
	for want, q := range map[string]wire.MeetingRequest{
		`{}`: {RoomName: "a", Unguarded: true},
		`{"lobby":true,"guarded":true,"hideHistory":true}`: {Lobby: true, Guarded: true, HideHistory: true},
	} {
		if got := (namedRoom{request: q}).encodeSettings(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
