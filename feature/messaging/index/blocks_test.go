package index

import (
	"crypto/rand"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var (
	insertCursor  = Domain.Query(`INSERT INTO msg_cursor (service, space, version) VALUES (?, ?, ?)`)
	deleteMessage = Domain.Query(`DELETE FROM msg_message WHERE sequence = ?`)
)

// Edits, deletions and expiry delete a block's data without the search service, and an indexer that
// has read an earlier state cannot put it back. A sweep removes what version 0.4.0 has left.
func TestBlocksFollowMessages(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, db := t.Context(), storetest.Open(t, e.Fresh(t), spaces.Domain, Domain, contentlink.Domain)
		service := spaces.New(spaces.Config{Database: db, Observers: []func(*store.Tx, spaces.Change) error{Observe}})
		epoch := must.Get(service.Spaces.Create(ctx, alice, wire.NewSpace{ID: space, Kind: wire.Group}))(t).Epoch
		update := BlockUpdate{Segment: Segment{Ref: Ref{Space: space}}, Revisions: map[int64]int64{}, Content: sealed}
		var sequences []int64
		for range 2 {
			m := must.Get(service.Messages.Send(ctx, alice, space, wire.NewMessage{ID: rand.Text(), Epoch: epoch, Content: sealed}))(t)
			sequences, update.Revisions[m.Sequence] = append(sequences, m.Sequence), 0
			update.Covered.Add(SlotOf(m.Sequence))
		}
		write := adaptUpdate(db, writeBlock)
		execute := adaptUpdate(db, func(tx *store.Tx, args []any) (int64, error) { return tx.Exec(args[0].(store.Query), args[1:]...) })
		expectBlock := func(exists, hasData bool) int64 {
			t.Helper()
			b := must.Get(contentlink.View(db, readBlocks)(ctx, []BlockRequest{{Ref: update.Ref}}))(t)[0]
			listed := must.Get(contentlink.View(db, listBlocks)(ctx, Scope{Account: alice}))(t)
			if (len(listed) == 1) != exists || (b.Data != nil) != hasData || exists && listed[0].Stale == hasData {
				t.Fatalf("got %+v and %+v", listed, b)
			}
			if recent := must.Get(contentlink.View(db, listRecentSegments)(ctx, struct{}{}))(t); (len(recent) == 1) != hasData {
				t.Fatalf("got the recent segments %+v", recent)
			}
			return b.Stamp
		}
		expectConflict := func() {
			t.Helper()
			if _, err := write(ctx, update); !contentlink.HasCode(err, wire.CodeConflict) {
				t.Fatalf("got %v, want a conflict", err)
			}
		}
		must.Get(write(ctx, update))(t)
		expectConflict() // of the stamp
		must.Get(service.Messages.React(ctx, alice, space, sequences[0], wire.Replacement{Epoch: epoch, Content: &sealed}))(t)
		expectBlock(true, true)
		must.Get(service.Messages.Edit(ctx, alice, space, sequences[1], wire.Edit{Epoch: epoch, Revision: 1, Content: sealed}))(t)
		update.Stamp = expectBlock(true, false)
		expectConflict() // of the revision
		update.Revisions[sequences[1]] = 1
		update.Version = 1
		must.Get(write(ctx, update))(t)
		for request, want := range map[VersionRequest]int{{Below: 1}: 0, {Below: 2}: 1, {Below: 2, After: update.Ref}: 0} {
			if got := must.Get(contentlink.View(db, listEarlierSegments)(ctx, request))(t); len(got) != want {
				t.Errorf("%+v: got %+v", request, got)
			}
		}

		storeSegment(t, db, sequences[0])
		must.Get(execute(ctx, []any{insertCursor, wire.SearchService, space, 5}))(t)
		for version, replaced := range []bool{false, true} {
			must.Get(execute(ctx, []any{deleteCursor, space, Cursor}))(t)
			must.Get(execute(ctx, []any{insertCursor, Cursor, space, 4 + version}))(t)
			found := must.Get(sweepIndex(ctx, db))(t)
			if stamp := must.Get(contentlink.View(db, readStamp)(ctx, update.Ref))(t); found != replaced || (stamp == 0) != replaced {
				t.Errorf("replaced %t: the sweep reports %t, and the legacy segment has the stamp %d", replaced, found, stamp)
			}
		}
		if must.Get(execute(ctx, []any{deleteCursor, space, wire.SearchService}))(t) != 0 {
			t.Error("the legacy cursor remains")
		}
		expectBlock(true, true)
		must.Get(execute(ctx, []any{deleteMessage, sequences[0]}))(t) // as an expiry by version 0.4.0 does
		must.Get(sweepIndex(ctx, db))(t)
		expectBlock(true, false)

		must.Succeed(t, db.Update(ctx, func(tx *store.Tx) error { return Forget(tx, space, sequences[0], 5000) }))
		must.Get(service.Messages.Delete(ctx, alice, space, sequences[1]))(t)
		expectBlock(false, false)
	})
}
