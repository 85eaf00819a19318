package spaces_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var dropRoles = spaces.Domain.Query(`UPDATE msg_member SET role = 'participant' WHERE space = ?`)

const unmoderated = "00000000-0000-4000-8000-0000000000aa"

func (f fixture) expectModeratorsOf(space string, want ...spaces.Assignment) {
	f.Helper()
	members := must.Get(spaces.Administration{Spaces: f.Spaces}.ListMembers(f.Context(), space))(f).Members
	if got := slices.DeleteFunc(members, func(m spaces.Assignment) bool { return m.Role != wire.Moderator }); !slices.Equal(got, want) {
		f.Errorf("moderators: got %v, want %v", got, want)
	}
}

func TestEveryGroupKeepsAModerator(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: unmoderated, Kind: wire.Group, Members: participants("b_echo@example.org", carol, bob)}))(f)
		f.expect(f.Members.Change(ctx, bob, unmoderated, wire.MemberChange{Remove: []string{alice}}), wire.CodeForbidden)
		f.expect(f.Members.Change(ctx, alice, unmoderated, wire.MemberChange{Remove: []string{alice}}), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: carol, Role: wire.Moderator})

		// As version 1.2.0 has left it.
		f.expect(f.Spaces.Maintain(ctx, unmoderated, func(e spaces.Editor) error {
			_, err := e.Tx().Exec(dropRoles, unmoderated)
			return err
		}), "")
		f.expect(f.Spaces.AppointMissingModerators(ctx), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: carol, Role: wire.Moderator})

		// A member removes the moderator whose account is disabled.
		f.expect(spaces.Leavers{Spaces: f.Spaces}.SuspendAccount(ctx, carol), "")
		f.expect(f.Members.Change(ctx, bob, unmoderated, wire.MemberChange{Remove: []string{carol}}), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: bob, Role: wire.Moderator, Acting: true})
	})
}

func TestModeratorLeavesWithTheDirectoryGroup(t *testing.T) {
	each(t, func(f fixture) {
		must.Get(f.Spaces.Create(f.Context(), alice, wire.NewSpace{ID: unmoderated, Kind: wire.Group, Members: participants(carol, bob)}))(f)
		f.expect(spaces.FollowedGroups{Spaces: f.Spaces}.UpdateMembers(f.Context(), unmoderated, func(_ *store.Tx, change groupsync.ChangeFunc) error {
			_, err := change(nil, []string{alice})
			return err
		}), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: bob, Role: wire.Moderator, Acting: true})
	})
}

func TestLastGuestsKeepAModerator(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		const first, second = "u_a@partner.example", "u_b@partner.example"
		f := fixture{t, spaces.New(spaces.Config{
			Database: e.Open(t, spaces.Domain), CheckMember: func(*store.Tx, wire.Space, string, string) error { return nil },
		})}
		must.Get(f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: unmoderated, Kind: wire.Group, Members: participants(first, second)}))(f)
		f.expect(f.Members.Change(t.Context(), alice, unmoderated, wire.MemberChange{Remove: []string{alice}}), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: first, Role: wire.Moderator})
		f.expect(spaces.Leavers{Spaces: f.Spaces}.RemoveGuest(t.Context(), first), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: second, Role: wire.Moderator, Acting: true})
	})
}

func TestRemovalsMakeNobodyAModerator(t *testing.T) {
	each(t, func(f fixture) {
		const bot = "b_echo@example.org"
		members := append(participants(bob), wire.Member{Account: bot, Role: wire.Moderator})
		must.Get(f.Spaces.Create(f.Context(), alice, wire.NewSpace{ID: unmoderated, Kind: wire.Group, Members: members}))(f)
		for _, change := range []wire.MemberChange{
			{Remove: []string{alice, bob, bot}, Add: participants(bob)},
			{Remove: []string{alice, bob, bot}, Add: participants(carol)},
			{Remove: []string{alice, bob}, Add: participants(bob)},
			{Remove: []string{alice, bob, bot}}, // whoever returned first would moderate
		} {
			f.expect(f.Members.Change(f.Context(), bob, unmoderated, change), wire.CodeForbidden)
		}
		f.expect(f.Members.Change(f.Context(), bob, unmoderated, wire.MemberChange{Remove: []string{bot}}), "")
		f.expectModeratorsOf(unmoderated, spaces.Assignment{Account: alice, Role: wire.Moderator})
	})
}

// Clients repair after each new epoch, so a repair that changes nothing must not start one.
func TestCopyingRolesElectsNobody(t *testing.T) {
	each(t, func(f fixture) {
		const bot = "b_echo@example.org"
		moderator := func(account string) spaces.Assignment {
			return spaces.Assignment{Account: account, Role: wire.Moderator}
		}
		epoch := must.Get(f.Spaces.Create(f.Context(), carol, wire.NewSpace{ID: unmoderated, Kind: wire.Group, Members: participants(bob, bot)}))(f).Epoch
		for _, ticket := range [][]spaces.Assignment{nil, {moderator(alice)}, {moderator(alice), moderator(bot)}, {moderator(alice), moderator(carol)}} {
			if next := must.Get(f.Members.CopyRoles(f.Context(), bob, unmoderated, epoch, ticket))(f); next != epoch {
				f.Fatalf("the ticket %v has started epoch %d", ticket, next)
			}
			f.expectModeratorsOf(unmoderated, moderator(carol))
		}
		acting := spaces.Assignment{Account: bob, Role: wire.Moderator, Acting: true}
		for _, current := range []int64{epoch, epoch + 1} {
			if next := must.Get(f.Members.CopyRoles(f.Context(), bob, unmoderated, current, []spaces.Assignment{acting}))(f); next != epoch+1 {
				f.Errorf("epoch %d follows %d", next, current)
			}
			f.expectModeratorsOf(unmoderated, acting)
		}
	})
}

func TestDirectSpaceOfALeaverTakesNoPins(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		direct := must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: unmoderated, Kind: wire.Direct, Members: participants(bob)}))(f)
		sent := must.Get(f.Messages.Send(ctx, alice, direct.ID, wire.NewMessage{ID: "first", Epoch: direct.Epoch, Content: content}))(f)
		f.expect(spaces.Leavers{Spaces: f.Spaces}.SuspendAccount(ctx, bob), "")
		f.expect(f.Messages.SetPinned(ctx, alice, direct.ID, sent.Sequence, true), wire.CodeAccountGone)
		_, err := f.Spaces.Get(ctx, bob, group)
		if refusal, ok := errors.AsType[*wire.Problem](err); !ok || refusal.Cause != causes.ReturnDeferred {
			f.Errorf("a suspended member is told: %v", err)
		}
	})
}
