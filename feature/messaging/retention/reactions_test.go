package retention_test

import (
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// createCrowded returns a space whose message has the further reactions "bob" and "alice".
func (f *fixture) createCrowded() string {
	var accounts []string
	for i := range wire.MaxCarriedReactions {
		accounts = append(accounts, fmt.Sprintf("u_%d@example.org", i))
	}
	space := f.create(append(accounts, bob)...)
	f.send(alice, space, "text", 10, 0)
	for _, account := range accounts {
		f.react(account, space, "carried")
	}
	f.react(bob, space, "bob")
	f.react(alice, space, "alice")
	return space
}

func (f *fixture) react(account, space, text string) {
	f.Helper()
	f.checkResult(f.Messages.React(f.Context(), account, space, 1, wire.Replacement{Epoch: 1, Content: new(seal(text))}))
}

func (f *fixture) expectFurther(space string, want ...string) {
	f.Helper()
	var got []string
	f.check(f.db.View(f.Context(), func(tx *store.Tx) error {
		page, err := spaces.ReadReactions(tx, space, 1, 0)
		for _, r := range page.Changes {
			if r.Content != nil {
				got = append(got, string(r.Content.Data))
			}
		}
		return err
	}))
	f.equal("stored further reactions", want, got)
}

func TestFurtherReactionsAreErasedAndDeleted(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, deleted, leftover, expired := f.Context(), f.createCrowded(), f.createCrowded(), f.createCrowded()
		for _, want := range []retention.Erasure{{Reactions: 3}, {}} {
			got, err := (&retention.Eraser{Database: f.db, Spaces: f.Spaces}).Erase(ctx, bob)
			f.check(err)
			f.equal("erasure", want, got)
		}
		f.checkResult(f.Messages.Delete(ctx, alice, deleted, 1))
		f.expectFurther(deleted)

		// Without the Preserver, a deletion leaves them behind, as that of an earlier release does.
		f.checkResult(spaces.New(spaces.Config{Database: f.db}).Messages.Delete(ctx, alice, leftover, 1))
		f.expectFurther(leftover, "alice")
		f.sweep()
		f.expectFurther(leftover)

		f.expectFurther(expired, "alice")
		f.setDays(5)
		f.sweep()
		f.expectFurther(expired)
	})
}

func TestHoldPreservesFurtherReactions(t *testing.T) {
	each(t, func(f *fixture) {
		ctx, space := f.Context(), f.createCrowded()
		f.checkResult(f.holds.Place(ctx, officer, "case", wire.HoldScope{Spaces: []string{space}}))
		f.react(bob, space, "bob") // a repeated request loses nothing
		f.react(bob, space, "changed")
		f.checkResult(f.Messages.Delete(ctx, alice, space, 1))
		f.sweep()
		f.expectFurther(space, "alice", "changed")
		var got []string
		f.check(f.db.View(ctx, func(tx *store.Tx) error {
			revisions, err := retention.ReadRevisions(tx, space, 0, 0, 10)
			for _, r := range revisions {
				m := r.Message
				got = append(got, fmt.Sprintf("%d %s %t", len(m.Reactions), m.Reactions[len(m.Reactions)-1].Content.Data, m.ReactionsVersion > 0))
			}
			return err
		}))
		f.equal("revisions", []string{"101 bob false", "100 carried true"}, got)

		f.checkResult(f.holds.Release(ctx, officer, "case"))
		f.sweep()
		f.expectFurther(space)
	})
}
