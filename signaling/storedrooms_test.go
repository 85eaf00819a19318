package signaling

import (
	"context"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

type anyoneCreates struct{ OpenHouse }

func (anyoneCreates) Open(context.Context, Caller, bool) error { return nil }

func TestOwnersRecoverRoomsAfterANewSeed(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, ada := openSchedule(t, e.Migrated(t, Domain)), signIn("ada")
		s.svc.cfg.Policy = anyoneCreates{}
		owned := OwnedRooms{Service: s.svc}
		schedule := func() string { return require.Get(s.Create(t.Context(), ada, requestInDays(2)))(t).Room }
		kept, closed, canceled := schedule(), schedule(), schedule()
		personal := require.Get(s.svc.OpenMeeting(t.Context(), ada, wire.MeetingRequest{Personal: true, Encryption: wire.EncryptionRequired}))(t).Room
		s.store.rooms.ids = id.NewRooms([32]byte{8})

		for _, room := range []string{kept, personal} {
			if _, err := s.JoinToken(t.Context(), ada, room, wire.TokenRequest{}); code(err) != wire.NotFound {
				t.Errorf("joining with an old link: %v", err)
			}
			if _, err := owned.ReplaceLink(t.Context(), signIn("bo"), room); code(err) != wire.NotFound {
				t.Errorf("a stranger replaces an old link: %v", err)
			}
		}
		personal = require.Get(s.svc.OpenMeeting(t.Context(), ada, wire.MeetingRequest{Personal: true}))(t).Room
		if policy := require.Get(Encryption{s.svc}.Policy(t.Context(), personal))(t); policy.Level != wire.EncryptionRequired {
			t.Errorf("the new personal room has the policy %v", policy)
		}
		kept = require.Get(owned.ReplaceLink(t.Context(), ada, kept))(t).Room
		require.Succeed(t, owned.Close(t.Context(), ada, closed))
		require.Succeed(t, s.Cancel(t.Context(), ada, canceled))
		if got := require.Get(s.List(t.Context(), ada))(t).Meetings; len(got) != 1 || got[0].Room != kept {
			t.Errorf("schedule %+v, want only %s", got, kept)
		}
		for _, room := range []string{kept, personal} {
			require.Get(s.JoinToken(t.Context(), Caller{}, room, wire.TokenRequest{}))(t)
		}
	})
}
