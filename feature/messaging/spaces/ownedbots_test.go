package spaces_test

import (
	"context"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// ownersByName says that u_NAME owns b_NAMEbot.
type ownersByName struct{}

func (ownersByName) RefreshOwners(context.Context, []string) {}

func (ownersByName) FindOwner(bot string) (string, error) {
	return "u_" + strings.Replace(bot[2:], "bot@", "@", 1), nil
}

const bobsBot = "b_bobbot@example.org"

func TestBotsLeaveWithTheirOwner(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database, ctx := e.Open(t, spaces.Domain), t.Context()
		f := &groupFixture{fixture: fixture{t, spaces.New(spaces.Config{Database: database, BotOwners: ownersByName{}})}}
		others := participants("b_alicebot@example.org", "b_outsiderbot@example.org")
		must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: group, Kind: wire.Group, Members: others}))(t)
		leavers, removal := spaces.Leavers{Spaces: f.Spaces}, wire.MemberChange{Remove: []string{bob}}
		whileSuspended := func(accounts ...string) error {
			for _, account := range accounts {
				must.Succeed(t, leavers.SuspendAccount(ctx, account))
			}
			err := f.Members.Change(ctx, alice, group, removal)
			for _, account := range accounts {
				must.Succeed(t, leavers.ResumeAccount(ctx, account))
			}
			return err
		}
		for way, remove := range map[string]func() error{
			"removed":        func() error { return f.Members.Change(ctx, alice, group, removal) },
			"left":           func() error { return f.Members.Change(ctx, bob, group, removal) },
			"bot denied":     func() error { return whileSuspended(bobsBot) },
			"owner disabled": func() error { return whileSuspended(bob, bobsBot) },
			"left the group": func() error {
				return spaces.FollowedGroups{Spaces: f.Spaces}.UpdateMembers(ctx, group, func(_ *store.Tx, change groupsync.ChangeFunc) error {
					_, err := change(nil, removal.Remove)
					return err
				})
			},
		} {
			t.Log(way)
			f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(bob, bobsBot)}), "")
			f.expectMembers("alice* alicebot bob bobbot outsiderbot")
			f.expect(remove(), "")
			f.expectMembers("alice* alicebot outsiderbot")
		}
	})
}

func TestOwnerOfTheModeratingBotIsNotRemoved(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, removal := t.Context(), wire.MemberChange{Remove: []string{bob}}
		f := &groupFixture{fixture: fixture{t, spaces.New(spaces.Config{Database: e.Open(t, spaces.Domain), BotOwners: ownersByName{}})}}
		must.Get(f.Spaces.Create(ctx, bobsBot, wire.NewSpace{ID: group, Kind: wire.Group, Members: participants(alice, bob)}))(t)
		f.expect(f.Members.Change(ctx, alice, group, removal), wire.CodeForbidden)
		f.expectMembers("alice bob bobbot*")
		must.Succeed(t, f.Members.Change(ctx, bob, group, removal), f.Spaces.RemoveStrandedBots(ctx))
		f.expectMembers("alice bobbot*")
	})
}

func TestStrandedBotsAreRemoved(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database, ctx := e.Open(t, spaces.Domain), t.Context()
		earlier := spaces.New(spaces.Config{Database: database}) // it knows no owners, like version 1.2.0
		f := &groupFixture{fixture: fixture{t, spaces.New(spaces.Config{Database: database, BotOwners: ownersByName{}})}}
		must.Get(f.Spaces.Create(ctx, bobsBot, wire.NewSpace{ID: group, Kind: wire.Group, Members: participants(alice, bob, "b_outsiderbot@example.org")}))(t)
		must.Succeed(t, earlier.Members.Change(ctx, alice, group, wire.MemberChange{Remove: []string{bob}}))
		must.Succeed(t, f.Spaces.RemoveStrandedBots(ctx))
		f.expectMembers("alice* outsiderbot")

		must.Succeed(t, f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(bobsBot)}), f.Spaces.RemoveStrandedBots(ctx))
		f.expectMembers("alice* bobbot outsiderbot")
	})
}
