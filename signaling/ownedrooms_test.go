package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestUnlistedRoomKeepsItsOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		svc, ada := openSchedule(t, e.Migrated(t, Domain)).svc, signIn("ada")
		listed := require.Get(svc.OpenMeeting(t.Context(), ada, wire.MeetingRequest{}))(t).Room
		unlisted := require.Get(svc.OpenMeeting(t.Context(), ada, wire.MeetingRequest{Unlisted: true}))(t).Room
		owned := OwnedRooms{Service: svc}
		if rooms := require.Get(owned.List(t.Context(), ada, 0))(t).Rooms; len(rooms) != 2 || !rooms[0].Personal || rooms[1].Room != listed {
			t.Errorf("rooms %+v, want the personal one and %s", rooms, listed)
		}
		if n := require.Get(svc.TransferRooms(t.Context(), "ada", "bo"))(t); n != 1 {
			t.Errorf("%d rooms were transferred, want 1", n)
		}
		require.Succeed(t, owned.Close(t.Context(), ada, unlisted))
	})
}
