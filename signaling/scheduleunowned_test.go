package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestOnlyItsCreatorCancelsAMeetingWithoutAnAccount(t *testing.T) {
	s, ctx := openSchedule(t, storetest.SQLite.Migrated(t, Domain)), t.Context()
	open := func(caller Caller, private bool) wire.Meeting {
		return require.Get(s.svc.OpenMeeting(ctx, caller, wire.MeetingRequest{Lobby: true, PrivateHostToken: private}))(t)
	}
	own, shared, owned := open(Caller{Loopback: true}, true), open(Caller{Loopback: true}, false), open(signIn("ada"), true)
	hostLink := require.Get(roomTokens{s.svc, own.Room}.deriveHostLink(ctx, own.HostToken))(t)
	for name, c := range map[string]struct {
		room, token string
		want        wire.Code
	}{
		"a host link":          {own.Room, hostLink, wire.Forbidden},
		"another room's token": {own.Room, shared.HostToken, wire.Forbidden},
		"a shared token":       {shared.Room, shared.HostToken, wire.Forbidden},
		"an account's room":    {owned.Room, owned.HostToken, wire.Forbidden},
	} {
		if err := s.CancelAsCreator(ctx, c.room, c.token); code(err) != c.want {
			t.Errorf("%s: %v, want %s", name, err, c.want)
		}
		if _, err := s.Progress(ctx, Caller{}, c.room, c.token); code(err) != c.want {
			t.Errorf("progress with %s: %v, want %s", name, err, c.want)
		}
		require.Get(s.store.rooms.Lookup(ctx, c.room))(t)
	}
	require.Get(s.Progress(ctx, Caller{}, own.Room, own.HostToken))(t)
	require.Succeed(t, s.CancelAsCreator(ctx, own.Room, own.HostToken))
	if _, err := s.svc.JoinToken(ctx, Caller{}, own.Room, wire.TokenRequest{}); code(err) != wire.RoomClosed {
		t.Errorf("after the cancellation: %v", err)
	}
}
