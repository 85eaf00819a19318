package spaces_test

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func (f fixture) expectFollowedThreads(why string, want ...int64) {
	f.Helper()
	if got := must.Get(f.Spaces.Get(f.Context(), bob, group))(f).Unread.Followed; got == nil || !slices.Equal(got, want) {
		f.Errorf("%s: Bob follows %#v, want %v", why, got, want)
	}
}

func TestFollowingThreads(t *testing.T) {
	each(t, func(f fixture) {
		f.post(alice, 0)
		f.post(bob, 0)
		f.post(alice, 1)
		f.expectFollowedThreads("another member's thread")
		f.post(alice, 2)
		f.expectFollowedThreads("started", 2)
		f.post(bob, 1)
		f.expectFollowedThreads("answered", 1, 2)
		f.mark(wire.ReadMark{Thread: 1, Follow: new(false)})
		f.mark(wire.ReadMark{Thread: 2, Follow: new(false)})
		f.post(alice, 2)
		f.expectFollowedThreads("unfollowed")
		f.mark(wire.ReadMark{Thread: 1, Follow: new(true)})
		f.mark(wire.ReadMark{Thread: 2, Unread: 4})
		f.expectFollowedThreads("chosen, and marked as unread", 2, 1)

		f.expect(f.Spaces.MarkThread(f.Context(), bob, group, wire.ReadMark{Follow: new(true)}), wire.CodeBadRequest)
		f.expect(f.Spaces.MarkThread(f.Context(), bob, group, wire.ReadMark{Thread: 99, Follow: new(true)}), wire.CodeNotFound)
		must.Succeed(f, f.Members.Change(f.Context(), alice, group, wire.MemberChange{Remove: []string{bob}}))
		must.Succeed(f, f.Members.Change(f.Context(), alice, group, wire.MemberChange{Add: participants(bob)}))
		f.expectFollowedThreads("added again")
	})
}

func TestUpgradeFollowsOwnThreads(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := e.Open(t, spaces.Domain)
		f := fixture{t, spaces.New(spaces.Config{Database: db})}
		must.Get(f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group, Members: participants(bob)}))(t)
		f.post(alice, f.post(bob, 0).Sequence)
		f.post(bob, f.post(alice, 0).Sequence)
		f.post(alice, f.post(alice, 0).Sequence)
		storetest.ReplayMigration(t, db, "migrations/00010_follows.sql")
		f.expectFollowedThreads("upgraded", 3, 1)
	})
}
