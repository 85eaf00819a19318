package spaces_test

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, spaces.Domain) }

const (
	alice, bob, carol = "u_alice@example.org", "u_bob@example.org", "u_carol@example.org"
	group             = "00000000-0000-4000-8000-000000000001"
)

var content = wire.Sealed{Key: "kms://example.org/keys/00000000-0000-4000-8000-00000000000f", Data: []byte("ciphertext")}

type fixture struct {
	*testing.T
	*spaces.Service
}

// each runs a test on both engines, with a moderated group of Alice and Bob.
func each(t *testing.T, test func(f fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := fixture{t, spaces.New(spaces.Config{Database: e.Open(t, spaces.Domain)})}
		_, err := f.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: group, Kind: wire.Group, Moderated: true, Members: participants(bob)})
		f.expect(err, "")
		test(f)
	})
}

func participants(accounts ...string) (members []wire.Member) {
	for _, a := range accounts {
		members = append(members, wire.Member{Account: a, Role: wire.Participant})
	}
	return members
}

// expect checks the code of an error; "" means success.
func (f fixture) expect(err error, code string) {
	f.Helper()
	if problem, ok := errors.AsType[*wire.Problem](err); ok && problem.Code != code || !ok && (err != nil || code != "") {
		f.Errorf("got %v, want the code %q", err, code)
	}
}

func (f fixture) send(actor, id string, epoch, thread int64) (wire.Message, error) {
	return f.Messages.Send(f.Context(), actor, group, wire.NewMessage{ID: id, Epoch: epoch, Thread: thread, Content: content})
}

func sequences(page wire.Messages) (out []int64) {
	for _, m := range page.Messages {
		out = append(out, m.Sequence)
	}
	return out
}

// Row L2.
func TestOnlyMembersSeeASpace(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		_, err := f.send(alice, "first", 1, 0)
		f.expect(err, "")
		failure := func(_ any, err error) error { return err }
		for _, id := range []string{group, "\x00"} {
			for _, err := range []error{
				failure(f.Spaces.Get(ctx, carol, id)),
				f.Spaces.SetTitle(ctx, carol, id, wire.Replacement{}),
				f.Spaces.Configure(ctx, carol, id, wire.Settings{Read: 1}),
				failure(f.Members.List(ctx, carol, id)),
				f.Members.Change(ctx, carol, id, wire.MemberChange{Add: participants(carol)}),
				f.Members.AnnounceTyping(ctx, carol, id, 0),
				failure(f.Messages.Send(ctx, carol, id, wire.NewMessage{ID: "x", Epoch: 1, Content: content})),
				failure(f.Messages.Get(ctx, carol, id, 1)),
				failure(f.Messages.List(ctx, carol, id, spaces.Range{Limit: 1})),
				failure(f.Messages.Changes(ctx, carol, id, 0, 1)),
				failure(f.Messages.Edit(ctx, carol, id, 1, wire.Edit{})),
				failure(f.Messages.Delete(ctx, carol, id, 1)),
				failure(f.Messages.React(ctx, carol, id, 1, wire.Replacement{})),
			} {
				f.expect(err, wire.CodeNotFound)
			}
		}
		f.expect(failure(f.Spaces.Create(ctx, carol, wire.NewSpace{ID: group, Kind: wire.Group})), wire.CodeNotFound)
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants("u_dave@example.net")}), wire.CodeForbidden)
	})
}

func TestConcurrentSendsAreStoredOnceWithoutGaps(t *testing.T) {
	each(t, func(f fixture) {
		var senders sync.WaitGroup
		for range 3 {
			senders.Go(func() {
				for i := range 10 {
					_, err := f.send(alice, fmt.Sprint("m", i), 1, 0)
					f.expect(err, "")
				}
			})
		}
		senders.Wait()
		page, err := f.Messages.List(f.Context(), bob, group, spaces.Range{Limit: 50})
		if f.expect(err, ""); !slices.Equal(sequences(page), []int64{1, 2, 3, 4, 5, 6, 7, 8, 9, 10}) {
			f.Errorf("sequence numbers %v", sequences(page))
		}
		_, err = f.send(bob, "m0", 1, 0)
		f.expect(err, wire.CodeConflict)
	})
}

func TestPagesAndChanges(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		for i, thread := range []int64{0, 0, 1, 0, 1, 0} {
			_, err := f.send(alice, fmt.Sprint("m", i), 1, thread)
			f.expect(err, "")
		}
		for _, c := range []struct {
			spaces.Range
			want []int64
			more bool
		}{
			{spaces.Range{Limit: 2}, []int64{4, 6}, true},
			{spaces.Range{Before: 4, Limit: 2}, []int64{1, 2}, false},
			{spaces.Range{After: 1, Limit: 2}, []int64{2, 4}, true},
			{spaces.Range{Thread: 1, Limit: 9}, []int64{3, 5}, false},
		} {
			if page, err := f.Messages.List(ctx, bob, group, c.Range); err != nil || !slices.Equal(sequences(page), c.want) || page.More != c.more {
				f.Errorf("%+v: %v, more %v, %v", c.Range, sequences(page), page.More, err)
			}
		}
		var got []int64
		for page := (wire.Messages{More: true}); page.More; got = append(got, sequences(page)...) {
			var err error
			page, err = f.Messages.Changes(ctx, bob, group, page.Version, 2)
			f.expect(err, "")
		}
		if !slices.Equal(got, []int64{2, 3, 4, 1, 5, 6}) {
			f.Errorf("changes %v", got)
		}
		_, err := f.send(alice, "nested", 1, 3)
		f.expect(err, wire.CodeBadRequest)
	})
}

func TestChangesOfAMessage(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		_, err := f.send(bob, "first", 1, 0)
		f.expect(err, "")
		edit := func(actor string, revision int64, data string) error {
			_, err := f.Messages.Edit(ctx, actor, group, 1, wire.Edit{Epoch: 1, Revision: revision, Content: wire.Sealed{Key: content.Key, Data: []byte(data)}})
			return err
		}
		f.expect(edit(alice, 1, "a"), wire.CodeForbidden)
		f.expect(edit(bob, 1, "a"), "")
		f.expect(edit(bob, 1, "a"), "") // a repeated request
		f.expect(edit(bob, 1, "b"), wire.CodeConflict)
		for range 2 {
			m, err := f.Messages.React(ctx, alice, group, 1, wire.Replacement{Epoch: 1, Content: &content})
			if f.expect(err, ""); len(m.Reactions) != 1 {
				f.Errorf("reactions %+v", m.Reactions)
			}
		}
		_, err = f.Messages.Delete(ctx, alice, group, 1)
		f.expect(err, "")
		if m, err := f.Messages.Get(ctx, bob, group, 1); err != nil || m.Content != nil || m.Reactions != nil || m.DeletedBy != alice {
			f.Errorf("deleted message %+v, %v", m, err)
		}
		f.expect(edit(bob, 2, "c"), wire.CodeConflict)
	})
}

// Row X3.
func TestMembers(t *testing.T) {
	each(t, func(f fixture) {
		ctx := f.Context()
		f.expect(f.Members.Change(ctx, bob, group, wire.MemberChange{Add: participants(carol)}), wire.CodeForbidden)
		f.expect(f.Members.Change(ctx, bob, group, wire.MemberChange{Remove: []string{alice}}), wire.CodeForbidden)
		for range 2 {
			f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(carol)}), "")
		}
		_, err := f.send(bob, "stale", 1, 0)
		f.expect(err, wire.CodeStaleEpoch)
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Remove: []string{carol}, Epoch: 1}), wire.CodeStaleEpoch)

		var crowd []string
		for i := range wire.MaxMembers - 2 {
			crowd = append(crowd, fmt.Sprintf("u_%d@example.org", i))
		}
		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Add: participants(crowd...)}), wire.CodeTooLarge)

		f.expect(f.Members.Change(ctx, alice, group, wire.MemberChange{Remove: []string{alice}}), "")
		if space, err := f.Spaces.Get(ctx, bob, group); err != nil || space.Role != wire.Moderator || space.Epoch != 3 || space.Members != 2 || space.Sequence != 2 {
			f.Errorf("after the last moderator left: %+v, %v", space, err)
		}
	})
}

func TestOneDirectSpacePerPair(t *testing.T) {
	each(t, func(f fixture) {
		hers, err := f.Spaces.Create(f.Context(), alice, wire.NewSpace{ID: "00000000-0000-4000-8000-000000000002", Kind: wire.Direct, Members: participants(bob)})
		f.expect(err, "")
		his, err := f.Spaces.Create(f.Context(), bob, wire.NewSpace{ID: "00000000-0000-4000-8000-000000000003", Kind: wire.Direct, Members: participants(alice)})
		if f.expect(err, ""); his.ID != hers.ID || his.Peer != alice || hers.Peer != bob {
			f.Errorf("%+v and %+v", hers, his)
		}
		f.expect(f.Members.Change(f.Context(), alice, hers.ID, wire.MemberChange{Add: participants(carol)}), wire.CodeBadRequest)
		if page, err := f.Spaces.List(f.Context(), bob, group, 1); err != nil || len(page.Spaces) != 1 || page.Spaces[0].ID != his.ID || page.More {
			f.Errorf("second page: %+v, %v", page, err)
		}
	})
}
