package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/token"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestFirstPersonalRoomIsMarkedUnlessInUse(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s := openSchedule(t, e.Migrated(t, Domain))
		rooms, owners := s.store.rooms, ownerStore{s.svc}
		require.Get(rooms.mergeOrigin(t.Context(), rooms.ids.Personal("ada"), roomOrigin{organization: "example.org"}))(t)
		for account, inUse := range map[string]bool{"ada": true, "bo": false} {
			ctx, derived := t.Context(), rooms.ids.Personal(account)
			caller := Caller{Account: &token.Claims{Subject: account, Domain: "example.org"}}
			room := require.Get(owners.openPersonal(ctx, caller, account, true))(t)
			if (room == derived) != inUse || rooms.ids.IsMarked(room) == inUse {
				t.Errorf("%s has the room %s, and the derived ID %s", account, room, derived)
			}
			if listed := require.Get(OwnedRooms{Service: s.svc}.List(t.Context(), caller, 0))(t).Rooms; len(listed) != 1 || listed[0].Room != room {
				t.Errorf("%s has the list %+v, want only %s", account, listed, room)
			}
			if owner := require.Get(owners.read(ctx, derived, nil))(t).account; owner != account {
				t.Errorf("the derived room of %s has the owner %q", account, owner)
			}
		}
	})
}
