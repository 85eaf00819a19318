package spaces_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestActingModeratorFollowsLeavers(t *testing.T) {
	each(t, func(f fixture) {
		const bot = "b_alerts@example.org"
		ctx, leavers := f.Context(), spaces.Leavers{Spaces: f.Spaces}
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(bot, carol)}), "")
		for i, step := range []struct{ leaves, returns, moderator string }{
			{alice, "", bob},
			{alice, "", bob},
			{bob, "", carol},
			{"", bob, bob},
			{"", alice, alice},
			{"", alice, alice},
			{bob, "", alice},
			{carol, "", alice},
			{alice, "", bot},
			{"", alice, alice},
		} {
			must.Succeed(f, leavers.SuspendAccount(ctx, step.leaves), leavers.ResumeAccount(ctx, step.returns))
			page := must.Get(spaces.Administration{Spaces: f.Spaces}.List(ctx, "example.org", "", []string{bot, step.moderator}, 1))(f)
			if len(page.Spaces) != 1 || !slices.Equal(page.Spaces[0].Moderators, []string{step.moderator}) {
				f.Fatalf("step %d: got %+v, want the moderator %s", i, page, step.moderator)
			}
		}
		if space := must.Get(f.Spaces.Get(ctx, alice, group))(f); space.Sequence != 9 || space.Read != 1 {
			f.Errorf("%d notices, read up to %d; want one for each change, and the position kept", space.Sequence, space.Read)
		}
		if !must.Get(leavers.HasLeft(ctx, bob))(f) || must.Get(leavers.HasLeft(ctx, bot))(f) {
			f.Error("the notices name the wrong accounts")
		}
	})
}

func TestRepairAddsNoMember(t *testing.T) {
	each(t, func(f fixture) {
		admin := spaces.Administration{Spaces: f.Spaces}
		kms := spaces.Roster{Epoch: 1, Members: []spaces.Assignment{{Account: bob, Role: wire.Moderator}, {Account: carol, Role: wire.Moderator}}}
		result := must.Get(admin.Repair(f.Context(), group, kms))(f)
		members := must.Get(admin.ListMembers(f.Context(), group))(f).Members
		if !slices.Equal(slices.Concat(result.Removed, result.Changed, result.Missing), []string{alice, bob, carol}) || !slices.Equal(members, kms.Members[:1]) {
			f.Errorf("got %+v and the members %+v", result, members)
		}
		_, err := admin.Repair(f.Context(), group, kms)
		f.expect(err, wire.CodeStaleEpoch)
		f.expect(admin.AppointModerator(f.Context(), group, carol), wire.CodeNotFound)
	})
}
