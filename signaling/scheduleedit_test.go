package signaling

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/wire"
	require "github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// colleagueAccounts lets an organizer invite everyone but "outsider".
type colleagueAccounts struct{ openAccounts }

func (colleagueAccounts) CheckInvitees(_ context.Context, _ string, invitees []string) error {
	if slices.Contains(invitees, "outsider") {
		return refuse(wire.BadRequest, "not a colleague", "")
	}
	return nil
}

// C10: invitees learn of each change, on every node.
func TestInviteesFollowEdits(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database := e.Fresh(t)
		one, other := openSchedule(t, database), openSchedule(t, database)
		ada, bo, cy := signIn("ada"), signIn("bo"), signIn("cy")
		created := require.Get(one.Create(t.Context(), ada, requestInDays(2)))(t)
		room := created.Room
		original := string(require.Get(other.Calendar(t.Context(), room, "https://meet.example"))(t))
		edit := func(c Caller, days int, invitees ...string) error {
			_, err := one.Edit(t.Context(), c, room, wire.ScheduleSettings{Meeting: requestInDays(days), Invitees: invitees})
			return err
		}
		expect := func(caller Caller, notice string) wire.InvitationReply {
			t.Helper()
			got := require.Get(other.Invitations(t.Context(), caller))(t).Invitations
			if len(got) != 1 || got[0].Notice != notice || got[0].Meeting.HostToken != "" || got[0].Meeting.Code != created.Code {
				t.Fatalf("%+v, want the notice %q", got, notice)
			}
			return wire.InvitationReply{Revision: got[0].Revision}
		}

		require.Succeed(t, edit(ada, 2, "bo", "bo"))
		first := expect(bo, "invited")
		require.Succeed(t, other.Reply(t.Context(), bo, room, first))
		require.Succeed(t, edit(ada, 2, "bo", "cy"))
		_, readByInvitee := other.Settings(t.Context(), bo, room)
		refusals := []wire.Code{code(readByInvitee), code(edit(bo, 3)), code(edit(Caller{Account: ada.Account}, 3)), code(edit(ada, -3)), code(edit(ada, 3, "outsider"))}
		if want := []wire.Code{wire.Forbidden, wire.Forbidden, wire.Unauthorized, wire.BadRequest, wire.BadRequest}; !slices.Equal(refusals, want) {
			t.Errorf("refusals %v, want %v", refusals, want)
		}
		expect(bo, "")

		require.Succeed(t, edit(ada, 90, "bo"))
		require.Succeed(t, other.Reply(t.Context(), bo, room, first))
		expect(bo, "changed")
		expect(cy, "cancelled")
		if got := require.Get(other.Settings(t.Context(), ada, room))(t); got.Meeting != requestInDays(90) || !slices.Equal(got.Invitees, []string{"bo"}) {
			t.Errorf("settings: %+v", got)
		}
		wantAnnounced := func(caller Caller, want bool) {
			t.Helper()
			if got := require.Get(other.Invitations(t.Context(), caller))(t).Invitations[0]; got.Announced != want {
				t.Errorf("%+v, want announced: %v", got, want)
			}
		}
		wantAnnounced(cy, false)
		for _, caller := range []Caller{bo, cy} {
			require.Succeed(t, one.Reply(t.Context(), caller, room, wire.InvitationReply{Announced: true}))
		}
		wantAnnounced(cy, true)
		require.Succeed(t, edit(ada, 90, "bo", "cy"))
		expect(bo, "changed")
		expect(cy, "invited")

		require.Succeed(t, one.Cancel(t.Context(), ada, room))
		expect(bo, "cancelled")
		wantAnnounced(bo, false)
		wantAnnounced(cy, false)
		require.Succeed(t, one.Reply(t.Context(), bo, room, wire.InvitationReply{Announced: true}))
		wantAnnounced(bo, true)
		for caller, want := range map[Caller]wire.Code{{}: wire.Unauthorized, signIn("di"): wire.NotFound} {
			if file, err := other.Cancellation(t.Context(), caller, room); code(err) != want {
				t.Errorf("cancellation without an invitation: %q, %v, want %s", file, err, want)
			}
		}
		file := string(require.Get(other.Cancellation(t.Context(), bo, room))(t))
		for _, want := range []string{regexp.MustCompile(`UID:.*`).FindString(original), "SEQUENCE:5\r\n", "STATUS:CANCELLED"} {
			if !strings.Contains(file, want) {
				t.Errorf("the cancellation lacks %q:\n%s", want, file)
			}
		}
		require.Succeed(t, other.Reply(t.Context(), bo, room, wire.InvitationReply{Remove: true}))
		if invited, own := require.Get(one.Invitations(t.Context(), bo))(t), require.Get(one.List(t.Context(), ada))(t); len(invited.Invitations)+len(own.Meetings) != 0 {
			t.Errorf("still listed: %+v, %+v", invited, own)
		}
		expect(cy, "cancelled")
	})
}

func TestARefusedTimeHasItsCause(t *testing.T) {
	s, ada := openSchedule(t, storetest.SQLite.Migrated(t, Domain)), signIn("ada")
	room := require.Get(s.Create(t.Context(), ada, requestInDays(2)))(t).Room
	empty := requestInDays(5)
	empty.Repeat, empty.RepeatUntil = wire.RepeatDaily, requestInDays(3).Start[:10]
	for want, q := range map[string]wire.ScheduleRequest{causes.MeetingInPast: requestInDays(-3), causes.MeetingTooFar: requestInDays(500), causes.SeriesEmpty: empty} {
		_, err := s.Edit(t.Context(), ada, room, wire.ScheduleSettings{Meeting: q})
		if refusal, ok := errors.AsType[*wire.Error](err); !ok || refusal.Cause != want {
			t.Errorf("%v, want the cause %s", err, want)
		}
	}
}

func TestOnlyTheOwnOrganizationsTitlesAreRead(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, ada, bo := openSchedule(t, e.Migrated(t, Domain)), signIn("ada"), signIn("bo")
		s.store.rooms.SetAccountRules("example.org", 0)
		ada.Account.Domain, bo.Account.Domain = "example.org", "other.example"
		own, other := require.Get(s.Create(t.Context(), ada, requestInDays(2)))(t), require.Get(s.Create(t.Context(), bo, requestInDays(2)))(t)
		if titles := require.Get(s.store.rooms.ReadTitles(t.Context(), []string{own.Room, other.Room}))(t); len(titles) != 1 || titles[own.Room] != own.Title {
			t.Errorf("%v", titles)
		}
	})
}
