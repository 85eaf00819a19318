package spaces_test

import (
	"crypto/rand"
	"fmt"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func (f fixture) post(actor string, thread int64, mentions ...string) wire.Message {
	f.Helper()
	epoch := must.Get(f.Spaces.Get(f.Context(), actor, group))(f).Epoch
	in := wire.NewMessage{ID: rand.Text(), Epoch: epoch, Thread: thread, Content: content, Mentions: mentions}
	return must.Get(f.Messages.Send(f.Context(), actor, group, in))(f)
}

func (f fixture) mark(in wire.ReadMark) {
	f.Helper()
	must.Succeed(f, f.Spaces.MarkThread(f.Context(), bob, group, in))
}

// expectUnread checks Bob's position, {thread first last count} and {thread mention}.
func (f fixture) expectUnread(why, want string) {
	f.Helper()
	space := must.Get(f.Spaces.List(f.Context(), bob, "", 1))(f).Spaces[0]
	if got := fmt.Sprint(space.Read, space.Unread.Threads, space.Unread.Mentions); got != want {
		f.Errorf("%s: got %s, want %s", why, got, want)
	}
}

// Row C17.
func TestReadStatePerThread(t *testing.T) {
	each(t, func(f fixture) {
		f.post(alice, 0)
		f.post(alice, 1, bob)
		f.post(alice, 0)
		f.post(alice, 3)
		f.expectUnread("new", "0 [{3 4 4 1} {1 2 2 1} {0 1 3 2}] [{1 2}]")
		f.mark(wire.ReadMark{Thread: 3, Read: 4})
		f.expectUnread("a thread gives no receipt", "0 [{1 2 2 1} {0 1 3 2}] [{1 2}]")
		f.mark(wire.ReadMark{Read: 3})
		f.expectUnread("the space without its threads", "3 [{1 2 2 1}] [{1 2}]")
		f.post(alice, 3)
		f.post(bob, 0)
		f.expectUnread("sending reads nothing", "6 [{3 5 5 1} {1 2 2 1}] [{1 2}]")
		f.mark(wire.ReadMark{Thread: 1, Mentions: []int64{2, 2, 99}})
		f.expectUnread("only the mention", "6 [{3 5 5 1} {1 2 2 1}] []")
		f.mark(wire.ReadMark{Thread: 1, Unread: 2})
		f.mark(wire.ReadMark{Unread: 3})
		f.expectUnread("marked as unread", "6 [{3 5 5 1} {1 2 2 1} {0 3 3 1}] [{1 2}]")
		must.Succeed(f, f.Spaces.Configure(f.Context(), bob, group, wire.Settings{Read: 4}))
		f.expectUnread("the position of the space covers all threads", "6 [{3 5 5 1}] []")
		f.post(alice, 3)
		f.mark(wire.ReadMark{Thread: 3, Read: 1000})
		f.expectUnread("all read", "7 [] []")
		must.Get(f.Messages.Delete(f.Context(), alice, group, f.post(alice, 3, bob).Sequence))(f)
		f.expectUnread("a deleted mention", "7 [] []")

		f.expect(f.Spaces.MarkThread(f.Context(), bob, group, wire.ReadMark{Thread: 99, Read: 1}), wire.CodeNotFound)
		f.expect(f.Spaces.MarkThread(f.Context(), carol, group, wire.ReadMark{Read: 1}), wire.CodeNotFound)
		f.expect(f.Spaces.MarkThread(f.Context(), bob, group, wire.ReadMark{Read: 1, Unread: 1}), wire.CodeBadRequest)
	})
}

func TestUpgradeLeavesOldThreadsRead(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := e.Open(t, spaces.Domain)
		f := fixture{t, spaces.New(spaces.Config{Database: db})}
		must.Get(f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group, Members: participants(bob)}))(t)
		f.post(alice, 0)
		f.post(alice, 1, bob)
		f.post(alice, 1, bob)
		must.Succeed(t, f.Spaces.Configure(t.Context(), bob, group, wire.Settings{Read: 2}))
		storetest.ReplayMigration(t, db, "migrations/00006_reads.sql")
		f.expectUnread("upgraded", "2 [{1 3 3 1}] [{1 3}]")
	})
}

func TestReadStateFollowsMembershipAndRetention(t *testing.T) {
	each(t, func(f fixture) {
		ctx, leavers := f.Context(), spaces.Leavers{Spaces: f.Spaces}
		f.post(alice, 0)
		f.post(alice, 1, bob)
		f.post(alice, 1, bob)
		f.mark(wire.ReadMark{Read: 3, Mentions: []int64{2}})
		must.Succeed(f, leavers.SuspendAccount(ctx, bob))
		must.Succeed(f, leavers.ResumeAccount(ctx, bob))
		f.expectUnread("returned", "3 [{1 2 3 2}] [{1 3}]")
		must.Succeed(f, f.Spaces.Maintain(ctx, group, func(e spaces.Editor) error { return e.Expire(2) }))
		f.expectUnread("partly expired", "3 [{1 3 3 1}] [{1 3}]")
		must.Succeed(f, f.Members.Change(ctx, alice, group, wire.MemberChange{Remove: []string{bob}}))
		must.Succeed(f, f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(bob)}))
		f.expectUnread("added again", "6 [] []")
	})
}

func TestOldestThreadsAreForgottenUnlessTheyMention(t *testing.T) {
	each(t, func(f fixture) {
		f.post(alice, f.post(alice, 0).Sequence, bob)
		for range wire.MaxUnread + 1 {
			f.post(alice, f.post(alice, 0).Sequence)
		}
		f.mark(wire.ReadMark{Read: 1000})
		f.mark(wire.ReadMark{Thread: 7, Read: 1000})
		threads := must.Get(f.Spaces.Get(f.Context(), bob, group))(f).Unread.Threads
		if oldest := fmt.Sprint(threads[wire.MaxUnread-2:]); oldest != "[{5 6 6 1} {1 2 2 1}]" {
			f.Errorf("the oldest threads are %s", oldest)
		}
	})
}

// Row C17.
func TestGroupMentions(t *testing.T) {
	const bot = "b_echo@example.org"
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, present, people := t.Context(), []string{alice, carol, bot}, []string{bob, carol}
		f := fixture{t, spaces.New(spaces.Config{
			Database: e.Open(t, spaces.Domain), IsPresent: func(a string) bool { return slices.Contains(present, a) },
		})}
		for i := range wire.MaxMentions {
			people = append(people, fmt.Sprintf("u_member%03d@example.org", i))
		}
		must.Get(f.Spaces.Create(ctx, alice, wire.NewSpace{ID: group, Kind: wire.Group, Members: participants(append(people, bot)...)}))(t)
		expectMentioned := func(m wire.Message, want ...string) {
			t.Helper()
			if slices.Sort(m.Accounts); !slices.Equal(m.Accounts, want) {
				t.Errorf("mentioned %q, want %q", m.Accounts, want)
			}
		}
		expectMentioned(f.post(alice, 0, wire.MentionAll, carol), people...)
		expectMentioned(f.post(alice, 0, wire.MentionHere), carol)
		present = nil
		edit := wire.Edit{Epoch: 1, Revision: 1, Content: content, Mentions: []string{wire.MentionHere}}
		expectMentioned(must.Get(f.Messages.Edit(ctx, alice, group, 2, edit))(t), carol)
		f.expectUnread("absent", "0 [{0 1 2 2}] [{0 1}]")

		space, page := must.Get(f.Spaces.Get(ctx, bot, group))(t), must.Get(f.Messages.ListAll(ctx, bot, group, 0, 10))(t)
		if space.Unread != nil || space.Mentioned != 0 || len(page.Messages) > 0 {
			t.Errorf("the bot got %+v and %+v", space, page)
		}
	})
}

func TestDeletedMessagesAreNotUnread(t *testing.T) {
	each(t, func(f fixture) {
		for _, thread := range []int64{0, 0, 0, 1, 1, 2} {
			f.post(alice, thread)
		}
		remove := func(sequences ...int64) {
			for _, sequence := range sequences {
				must.Get(f.Messages.Delete(f.Context(), alice, group, sequence))(f)
			}
		}
		remove(3, 4)
		f.expectUnread("by the position of the space", "0 [{2 6 6 1} {1 5 5 1} {0 1 2 2}] []")
		f.post(bob, 0)
		remove(1, 6)
		f.expectUnread("by the positions of the threads", "7 [{1 5 5 1} {0 2 2 1}] []")
	})
}
