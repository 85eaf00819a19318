package spaces_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/groupsync"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/leaver"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// groupFixture has a moderated space of Alice and Bob that follows a group.
type groupFixture struct {
	fixture
	database *store.Store
	refused  string // by the contact rules
}

func eachWithGroup(t *testing.T, test func(f *groupFixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &groupFixture{database: e.Open(t, spaces.Domain)}
		f.fixture = fixture{t, spaces.New(spaces.Config{Database: f.database, CheckMember: func(_ *store.Tx, _ wire.Space, _, account string) error {
			if account == f.refused {
				return wire.Errorf(wire.CodeForbidden, "separated")
			}
			return nil
		}})}
		must.Get(f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group, Moderated: true, Members: participants(bob)}))(t)
		links := spaces.FollowedGroups{Spaces: f.Spaces}
		f.expect(links.SetGroup(t.Context(), bob, group, "g_sales", 0), wire.CodeForbidden)
		f.expect(links.SetGroup(t.Context(), alice, group, "g_sales", 0), "")
		test(f)
	})
}

func newGroup(users string) issuer.GroupMembers {
	return issuer.GroupMembers{Digest: "of " + users, Active: strings.Fields(users)}
}

// catchUp applies the answers of an identity service, as a further node.
func (f *groupFixture) catchUp(answer func() (issuer.GroupMembers, error)) {
	log, statuses := slog.New(slog.DiscardHandler), issuer.NewStatuses()
	f.expect(groupsync.New(groupsync.Config{
		Table: spaces.GroupTable, View: f.database.View, Log: log, Statuses: statuses,
		Leavers:    leaver.New(&leaver.Directory{Statuses: statuses}, spaces.Leavers{Spaces: f.Spaces}, log),
		FetchGroup: func(context.Context, string, string, string) (issuer.GroupMembers, error) { return answer() },
		Update: func(ctx context.Context, id string, _ []string, write func(*store.Tx, groupsync.ChangeFunc) error) error {
			return spaces.FollowedGroups{Spaces: f.Spaces}.UpdateMembers(ctx, id, write)
		},
	}).CatchUp(f.Context(), group), "")
}

// expectMembers compares the names of the members, with a star after each moderator.
func (f *groupFixture) expectMembers(want string) {
	f.Helper()
	var got []string
	for _, m := range must.Get(spaces.Administration{Spaces: f.Spaces}.ListMembers(f.Context(), group))(f.T).Members {
		got = append(got, strings.TrimSuffix(m.Account[2:], "@example.org")+map[string]string{wire.Moderator: "*"}[m.Role])
	}
	if slices.Sort(got); strings.Join(got, " ") != want {
		f.Errorf("members %q, want %q", got, want)
	}
}

func (f *groupFixture) applyGroup(members issuer.GroupMembers, want string) {
	f.Helper()
	f.catchUp(func() (issuer.GroupMembers, error) { return members, nil })
	f.expectMembers(want)
}

func TestMembersFollowAGroup(t *testing.T) {
	eachWithGroup(t, func(f *groupFixture) {
		ctx, leavers := f.Context(), spaces.Leavers{Spaces: f.Spaces}
		f.refused = "u_dan@example.org"
		f.applyGroup(newGroup("u_bob u_carol u_dan"), "alice* bob carol")
		f.catchUp(func() (issuer.GroupMembers, error) { return issuer.GroupMembers{}, errors.New("unreachable") })
		f.expectMembers("alice* bob carol")

		f.refused = ""
		f.expect(f.Members.Change(ctx, carol, group, wire.MemberChange{Remove: []string{carol}}), "")
		f.applyGroup(newGroup("u_carol u_dan"), "alice* bob dan") // Bob was added individually, and Carol has left
		f.applyGroup(newGroup(""), "alice* bob")
		f.applyGroup(newGroup("u_carol u_dan"), "alice* bob carol dan")

		// Of two suspended accounts, only the one that is still in the group returns.
		f.expect(errors.Join(leavers.SuspendAccount(ctx, carol), leavers.SuspendAccount(ctx, "u_dan@example.org")), "")
		f.applyGroup(issuer.GroupMembers{Digest: "inactive", Inactive: []string{"u_carol", "u_eve"}}, "alice* bob")
		f.expect(errors.Join(leavers.ResumeAccount(ctx, carol), leavers.ResumeAccount(ctx, "u_dan@example.org")), "")
		f.expectMembers("alice* bob carol")

		// Another node applies a newer answer while this one holds an older answer.
		overtaken := false
		f.catchUp(func() (issuer.GroupMembers, error) {
			if overtaken {
				return newGroup("u_carol u_eve"), nil
			}
			overtaken = true
			f.applyGroup(newGroup("u_carol u_eve"), "alice* bob carol eve")
			return newGroup("u_dan"), nil
		})
		f.expectMembers("alice* bob carol eve")

		// The last moderator is in the space through the group, which is then deleted.
		change := wire.MemberChange{Add: append(participants("u_eve@example.org"), wire.Member{Account: carol, Role: wire.Moderator}), Remove: []string{alice}}
		f.expect(f.Members.Change(ctx, alice, group, change), "")
		f.applyGroup(issuer.GroupMembers{Digest: "missing", Missing: true}, "bob* eve")
	})
}

func TestLargeSpaceSendsNoMemberList(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		var crowd []string
		for i := range 1000 {
			crowd = append(crowd, fmt.Sprintf("u_%d@example.org", i))
		}
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(crowd...)}), "")
		must.Get(f.Messages.Send(ctx, alice, group, wire.NewMessage{ID: "all", Epoch: 2, Content: content, Mentions: []string{wire.MentionAll}}))(f.T)
		history := must.Get(f.Messages.List(ctx, bob, group, spaces.Range{Limit: 10}))(f.T).Messages
		if notice, text := history[0], history[1]; len(notice.Accounts) != 8 || notice.Omitted != 992 || !slices.Equal(text.Accounts, []string{wire.MentionAll}) {
			f.Errorf("the notice names %d accounts and omits %d; the text names %d", len(notice.Accounts), notice.Omitted, len(text.Accounts))
		}
		if space := must.Get(f.Spaces.Get(ctx, bob, group))(f.T); space.Mentioned != 2 || len(space.Unread.Mentions) != 1 {
			f.Errorf("mentioned at %d, unread %+v", space.Mentioned, space.Unread)
		}
		f.expect(f.Spaces.Configure(ctx, bob, group, wire.Settings{Read: 2}), "")
		if summary := must.Get(f.Members.Summarize(ctx, alice, group, 2, false))(f.T); summary.Readers != 1 || len(summary.Members) != 0 {
			f.Errorf("%d readers, %d members", summary.Readers, len(summary.Members))
		}
	})
}

func TestWaitingJoinerDoesNotBlockARepair(t *testing.T) {
	eachWithGroup(t, func(f *groupFixture) {
		f.refused = "u_dan@example.org"
		f.applyGroup(newGroup("u_dan"), "alice* bob")
		change := wire.MemberChange{Add: participants(f.refused, carol)}
		f.expect(f.Members.Change(f.Context(), alice, group, change), wire.CodeForbidden)
		change.Epoch = must.Get(f.Members.List(f.Context(), alice, group))(f.T).Epoch
		f.expect(f.Members.Change(f.Context(), alice, group, change), "")
		f.expectMembers("alice* bob carol")
	})
}

func TestGroupNoticesLeaveASpaceRead(t *testing.T) {
	eachWithGroup(t, func(f *groupFixture) {
		must.Get(f.Messages.Send(f.Context(), alice, group, wire.NewMessage{ID: "unread by Bob", Epoch: 1, Content: content}))(f.T)
		f.applyGroup(newGroup("u_carol"), "alice* bob carol")
		f.applyGroup(newGroup("u_dan"), "alice* bob dan")
		for account, want := range map[string]int{alice: 0, bob: 1} {
			if unread := must.Get(f.Spaces.Get(f.Context(), account, group))(f.T).Unread; len(unread.Threads) != want {
				f.Errorf("%s has unread %+v", account, unread)
			}
		}
	})
}
