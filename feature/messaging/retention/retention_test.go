package retention_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/settings"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

var domains = []*store.Domain{spaces.Domain, settings.Domain, retention.Domain}

func TestQueries(t *testing.T) { storetest.Check(t, domains...) }

const (
	alice, bob, officer = "u_alice@example.org", "u_bob@example.org", "u_officer@example.org"
	day                 = 24 * time.Hour
)

type systemClock struct{}

func (systemClock) Advance(_ context.Context, now time.Time) (time.Time, error) { return now, nil }

type fixture struct {
	*testing.T
	*spaces.Service
	db         *store.Store
	sweeper    *retention.Sweeper
	holds      retention.Holds
	age        time.Duration      // of the next messages
	removed    map[string][]int64 // as the Remover has seen
	removerErr error
	created    int
}

func each(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		db := e.Open(t, domains...)
		f := &fixture{T: t, db: db, holds: retention.Holds{Database: db}, removed: map[string][]int64{}}
		preserver := &retention.Preserver{Removers: []retention.Remover{func(_ *store.Tx, space string, sequences ...int64) error {
			f.removed[space] = slices.Compact(slices.Sorted(slices.Values(append(f.removed[space], sequences...))))
			return f.removerErr
		}}}
		f.Service = spaces.New(spaces.Config{
			Database: db, Observers: []func(*store.Tx, spaces.Change) error{preserver.Observe}, Now: func() time.Time { return time.Now().Add(-f.age) },
		})
		f.sweeper = retention.NewSweeper(retention.SweeperConfig{Database: db, Spaces: f.Spaces, Preserver: preserver, Clock: systemClock{}, Log: slog.New(slog.DiscardHandler)})
		f.setDays(30)
		test(f)
	})
}

func (f *fixture) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) checkResult(_ any, err error) {
	f.Helper()
	f.check(err)
}

func (f *fixture) equal(what string, want, got any) {
	f.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		f.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

func (f *fixture) setDays(days int) {
	f.check(f.db.Update(f.Context(), func(tx *store.Tx) error {
		return retention.Settings.Write(tx, "example.org", retention.Policy{Days: days})
	}))
}

func (f *fixture) create(accounts ...string) string {
	f.created++
	in := wire.NewSpace{ID: fmt.Sprintf("00000000-0000-4000-8000-%012d", f.created), Kind: wire.Group}
	for _, account := range accounts {
		in.Members = append(in.Members, wire.Member{Account: account, Role: wire.Participant})
	}
	f.checkResult(f.Spaces.Create(f.Context(), alice, in))
	return in.ID
}

func seal(text string) wire.Sealed {
	return wire.Sealed{Key: "kms://example.org/keys/00000000-0000-4000-8000-00000000000f", Data: []byte(text)}
}

func (f *fixture) send(actor, space, text string, days time.Duration, thread int64) {
	f.Helper()
	f.age = days * day
	f.checkResult(f.Messages.Send(f.Context(), actor, space, wire.NewMessage{ID: rand.Text(), Epoch: 1, Thread: thread, Content: seal(text)}))
}

func (f *fixture) sweep() retention.Sweep {
	f.Helper()
	result, err := f.sweeper.Sweep(f.Context())
	f.check(err)
	return result
}

func describe(m wire.Message) string {
	text := m.Kind + " deleted by " + m.DeletedBy
	if m.Content != nil {
		text = string(m.Content.Data)
	} else if m.DeletedBy == "" {
		text = m.Kind
	}
	for _, r := range m.Reactions {
		text += " " + string(r.Content.Data)
	}
	return text
}

func (f *fixture) expectTexts(space string, want ...string) {
	f.Helper()
	page, err := f.Messages.ListAll(f.Context(), alice, space, 0, 200)
	f.check(err)
	var got []string
	for _, m := range page.Messages {
		got = append(got, describe(m))
	}
	f.equal("messages", want, got)
}

func (f *fixture) expectRevisions(space string, want ...string) {
	f.Helper()
	var got []string
	var sequence, version int64
	for {
		var page []retention.Revision
		f.check(f.db.View(f.Context(), func(tx *store.Tx) (err error) {
			page, err = retention.ReadRevisions(tx, space, sequence, version, 1)
			return err
		}))
		if len(page) == 0 {
			break
		}
		m := page[0].Message
		got, sequence, version = append(got, describe(m)), m.Sequence, m.Version
	}
	f.equal("revisions", want, got)
}

// Row RT1.
func TestExpiry(t *testing.T) {
	each(t, func(f *fixture) {
		space := f.create(bob)
		f.send(alice, space, "old", 4000, 0)
		f.send(alice, space, "root", 40, 0)
		f.send(bob, space, "old reply", 31, 2)
		f.send(bob, space, "new reply", 29, 2)
		f.send(alice, space, "new", 0, 0)
		f.setDays(0)
		f.equal("expired without a period", int64(0), f.sweep().Expired)

		f.setDays(30)
		f.removerErr = errors.New("the index has failed")
		if _, err := f.sweeper.Sweep(f.Context()); !errors.Is(err, f.removerErr) {
			f.Errorf("got %v, want the Remover's error", err)
		}
		f.expectTexts(space, "old", "root", "old reply", "new reply", "new")

		f.removerErr, f.removed = nil, map[string][]int64{}
		f.equal("expired", int64(3), f.sweep().Expired)
		f.expectTexts(space, "text deleted by policy", "new reply", "new")
		f.equal("removed", []int64{1, 2, 3}, f.removed[space])
		f.equal("expired again", int64(0), f.sweep().Expired)

		f.setDays(7)
		f.sweep()
		f.expectTexts(space, "new")
		state, err := f.Spaces.Get(f.Context(), bob, space)
		f.check(err)
		f.equal("watermark", int64(4), state.Expired)
		f.equal("stats", retention.Stats{Expired: 4, Failures: 1}, f.sweeper.Stats())
	})
}

func TestExpiryAndErasureInBatches(t *testing.T) {
	each(t, func(f *fixture) {
		space := f.create(bob)
		for range 205 {
			f.send(bob, space, "old", 40, 0)
		}
		erased, err := (&retention.Eraser{Database: f.db, Spaces: f.Spaces}).Erase(f.Context(), bob)
		f.check(err)
		f.equal("erased", int64(205), erased.Messages)
		f.equal("expired", int64(205), f.sweep().Expired)
		f.expectTexts(space)
	})
}

func TestMessagesDatedByAWrongClock(t *testing.T) {
	each(t, func(f *fixture) {
		space := f.create()
		f.send(alice, space, "dated in the future", -5000, 0)
		f.send(alice, space, "old", 40, 0)
		f.send(alice, space, "new", 1, 0)
		f.send(alice, space, "dated in the past", 5000, 0)
		f.sweep()
		f.expectTexts(space, "new", "dated in the past")
	})
}

func TestHoldPreservesReplacedContent(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, space := f.Context(), f.create(bob)
		f.send(alice, space, "expired", 40, 0)
		f.send(alice, space, "deleted before", 0, 0)
		f.send(alice, space, "draft", 0, 0)
		f.send(bob, space, "deleted during", 0, 0)
		f.checkResult(f.Messages.Delete(ctx, alice, space, 2))
		for _, name := range []string{"first", "second", "second"} {
			f.checkResult(f.holds.Place(ctx, officer, name, wire.HoldScope{Spaces: []string{space}}))
		}
		f.checkResult(f.Messages.Edit(ctx, alice, space, 3, wire.Edit{Epoch: 1, Revision: 1, Content: seal("final")}))
		f.checkResult(f.Messages.React(ctx, bob, space, 3, wire.Replacement{Epoch: 1, Content: new(seal("+1"))}))
		f.checkResult(f.Messages.React(ctx, bob, space, 3, wire.Replacement{}))
		f.checkResult(f.Messages.Delete(ctx, bob, space, 4))
		f.checkResult(f.holds.Release(ctx, officer, "first"))
		f.sweep()
		f.expectTexts(space, "expired", "text deleted by "+alice, "final", "text deleted by "+bob)
		f.expectRevisions(space, "draft", "final +1", "deleted during")
		f.equal("removed under the hold", []int64{2}, f.removed[space])

		f.checkResult(f.holds.Release(ctx, officer, "second"))
		f.equal("released", int64(2), f.sweep().Released)
		f.expectRevisions(space)
		f.equal("removed", []int64{1, 2, 4}, f.removed[space])
	})
}

func TestAccountHoldCoversPastAndFutureSpaces(t *testing.T) {
	each(t, func(f *fixture) {
		ctx := f.Context()
		before, during, present, unrelated := f.create(bob), f.create(bob), f.create(bob), f.create()
		for _, space := range []string{before, during, present, unrelated} {
			f.send(alice, space, "old", 40, 0)
		}
		f.check(f.Members.Change(ctx, alice, before, wire.MemberChange{Remove: []string{bob}}))
		f.checkResult(f.holds.Place(ctx, officer, "matter", wire.HoldScope{Accounts: []string{bob}}))
		f.checkResult(f.holds.Place(ctx, "u_officer@other.example", "matter", wire.HoldScope{Accounts: []string{alice}}))
		f.check(f.Members.Change(ctx, bob, during, wire.MemberChange{Remove: []string{bob}}))
		later := f.create(bob)
		f.send(alice, later, "old", 40, 0)
		f.sweep()
		f.equal("removed", map[string][]int64{unrelated: {1}}, f.removed)

		f.checkResult(f.holds.Release(ctx, officer, "matter"))
		f.equal("expired", int64(6), f.sweep().Expired)
	})
}

func TestInvalidHolds(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, space := f.Context(), f.create()
		scope := wire.HoldScope{Spaces: []string{space}}
		f.checkResult(f.holds.Place(ctx, officer, "matter", scope))
		expect := func(code string, err error) {
			f.Helper()
			if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != code {
				f.Errorf("got %v, want the code %s", err, code)
			}
		}
		failure := func(_ wire.Hold, err error) error { return err }
		expect(wire.CodeBadRequest, failure(f.holds.Place(ctx, officer, "new", wire.HoldScope{})))
		expect(wire.CodeBadRequest, failure(f.holds.Place(ctx, officer, "new", wire.HoldScope{Accounts: []string{"bob@example.org"}})))
		expect(wire.CodeConflict, failure(f.holds.Place(ctx, officer, "matter", wire.HoldScope{Accounts: []string{bob}})))
		expect(wire.CodeNotFound, failure(f.holds.Place(ctx, "u_officer@other.example", "new", scope)))
		expect(wire.CodeNotFound, failure(f.holds.Release(ctx, "u_officer@other.example", "matter")))
		f.checkResult(f.holds.Release(ctx, officer, "matter"))
		expect(wire.CodeConflict, failure(f.holds.Place(ctx, officer, "matter", scope)))
	})
}

// Row RT3.
func TestErasure(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, left, held := f.Context(), f.create(bob), f.create(bob)
		for _, space := range []string{left, held} {
			f.send(bob, space, "Bob's", 0, 0)
			f.send(alice, space, "Alice's", 0, 0)
			f.checkResult(f.Messages.React(ctx, bob, space, 2, wire.Replacement{Epoch: 1, Content: new(seal("+1"))}))
		}
		f.check(f.Members.Change(ctx, bob, left, wire.MemberChange{Remove: []string{bob}}))
		f.checkResult(f.holds.Place(ctx, officer, "matter", wire.HoldScope{Spaces: []string{held}}))
		for _, want := range []retention.Erasure{{Messages: 2, Reactions: 2}, {}} {
			got, err := (&retention.Eraser{Database: f.db, Spaces: f.Spaces}).Erase(ctx, bob)
			f.check(err)
			f.equal("erasure", want, got)
		}
		f.expectTexts(left, "text deleted by policy", "Alice's", "left")
		f.expectTexts(held, "text deleted by policy", "Alice's")
		f.expectRevisions(left)
		f.expectRevisions(held, "Bob's", "Alice's +1")
		f.equal("removed", map[string][]int64{left: {1}}, f.removed)
	})
}

func TestHoldPreservesAReactionWhoseCiphertextRemains(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, space, reaction := f.Context(), f.create(bob), seal("+1")
		f.send(alice, space, "text", 0, 0)
		f.checkResult(f.holds.Place(ctx, officer, "case", wire.HoldScope{Spaces: []string{space}}))
		f.checkResult(f.Messages.React(ctx, bob, space, 1, wire.Replacement{Epoch: 1, Content: &reaction}))
		reaction.Key = "kms://example.org/keys/00000000-0000-4000-8000-00000000000e"
		f.checkResult(f.Messages.React(ctx, bob, space, 1, wire.Replacement{Epoch: 1, Content: &reaction}))
		f.checkResult(f.Messages.React(ctx, alice, space, 1, wire.Replacement{Epoch: 1, Content: &reaction}))
		f.checkResult(f.Messages.React(ctx, bob, space, 1, wire.Replacement{}))
		f.expectRevisions(space, "text +1", "text +1 +1")
	})
}
