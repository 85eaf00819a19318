package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestUnlistedRoomKeepsItsOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		svc, ada, local := openSchedule(t, e.Fresh(t)).svc, signIn(t, "ada"), Caller{Loopback: true}
		listed := require.Get(svc.OpenMeeting(ada, local, wire.MeetingRequest{}))(t).Room
		unlisted := require.Get(svc.OpenMeeting(ada, local, wire.MeetingRequest{Unlisted: true}))(t).Room
		owned := OwnedRooms{Service: svc}
		if rooms := require.Get(owned.List(ada, 0))(t).Rooms; len(rooms) != 2 || !rooms[0].Personal || rooms[1].Room != listed {
			t.Errorf("rooms %+v, want the personal one and %s", rooms, listed)
		}
		if n := require.Get(svc.TransferRooms(ada, "ada", "bo"))(t); n != 1 {
			t.Errorf("%d rooms were transferred, want 1", n)
		}
		require.Succeed(t, owned.Close(ada, unlisted))
	})
}
