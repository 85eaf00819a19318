package signaling

import (
	"context"
	"reflect"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestScheduleAnswersStrangersAsForUnknownRooms(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, local := openSchedule(t, e.Fresh(t)), Caller{Loopback: true}
		organizer, invitee, stranger := signIn(t, "ada"), signIn(t, "bo"), signIn(t, "cy")
		settings := wire.ScheduleSettings{Meeting: requestInDays(2), Invitees: []string{"bo"}}
		open := require.Get(s.Create(organizer, local, settings.Meeting))(t).Room
		canceled := require.Get(s.Create(organizer, local, settings.Meeting))(t).Room
		require.Get(s.Edit(organizer, local, open, settings))(t)
		require.Succeed(t, s.Cancel(organizer, canceled))
		callAll := func(ctx context.Context, room string) map[string]error {
			_, read := s.Settings(ctx, room)
			_, edit := s.Edit(ctx, local, room, settings)
			return map[string]error{
				"read": read, "edit": edit, "cancel": s.Cancel(ctx, room), "transfer": s.Transfer(ctx, room, "di"),
				"reply": s.Reply(ctx, room, wire.InvitationReply{}),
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
		if err := s.Cancel(organizer, canceled); code(err) != wire.RoomClosed {
			t.Errorf("the organizer's second cancellation: %v", err)
		}
	})
}
