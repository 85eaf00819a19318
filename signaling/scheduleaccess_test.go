package signaling

import (
	"reflect"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestScheduleAnswersStrangersAsForUnknownRooms(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s := openSchedule(t, e.Migrated(t, Domain))
		organizer, invitee, stranger := signIn("ada"), signIn("bo"), signIn("cy")
		settings := wire.ScheduleSettings{Meeting: requestInDays(2), Invitees: []string{"bo"}}
		open := require.Get(s.Create(t.Context(), organizer, settings.Meeting))(t).Room
		canceled := require.Get(s.Create(t.Context(), organizer, settings.Meeting))(t).Room
		require.Get(s.Edit(t.Context(), organizer, open, settings))(t)
		require.Succeed(t, s.Cancel(t.Context(), organizer, canceled))
		callAll := func(caller Caller, room string) map[string]error {
			_, read := s.Settings(t.Context(), caller, room)
			_, edit := s.Edit(t.Context(), caller, room, settings)
			_, progress := s.Progress(t.Context(), caller, room, "")
			return map[string]error{
				"progress": progress, "read": read, "edit": edit, "cancel": s.Cancel(t.Context(), caller, room), "transfer": s.Transfer(t.Context(), caller, room, "di"),
				"reply": s.Reply(t.Context(), caller, room, wire.InvitationReply{}),
			}
		}

		unknown := callAll(stranger, "unknown")
		for _, room := range []string{open, canceled, scheduleRoomIDs.New()} {
			for call, err := range callAll(stranger, room) {
				if code(err) != wire.NotFound || !reflect.DeepEqual(err, unknown[call]) {
					t.Errorf("%s by a stranger: %v; for an unknown room: %v", call, err, unknown[call])
				}
			}
		}
		for call, err := range callAll(invitee, open) {
			if call == "reply" && err != nil || call != "reply" && code(err) != wire.Forbidden {
				t.Errorf("%s by an invitee: %v", call, err)
			}
		}
		if err := s.Cancel(t.Context(), organizer, canceled); code(err) != wire.RoomClosed {
			t.Errorf("the organizer's second cancellation: %v", err)
		}
	})
}
