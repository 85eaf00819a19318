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

func TestMain(m *testing.M) { storetest.Main(m) }

const alice, space = "u_alice@example.org", "00000000-0000-4000-8000-000000000001"

var sealed = wire.Sealed{Key: "kms://example.org/keys/00000000-0000-4000-8000-00000000000f", Data: []byte("ciphertext")}

var (
	insertSegment  = Domain.Query(`INSERT INTO msg_index_segment (space, number, stamp, stale, oldest, newest) VALUES (?, 0, 1, FALSE, 0, 0)`)
	insertCounters = Domain.Query(`INSERT INTO msg_index_counters (segment, key_uri, data) VALUES (?, ?, ?)`)
	insertPosting  = Domain.Query(`INSERT INTO msg_index_posting (segment, label, sequence, value) VALUES (?, ?, ?, 0)`)
)

// storeSegment stores the first legacy segment of the space, with one posting for each message.
func storeSegment(t *testing.T, db *store.Store, sequences ...int64) {
	id := Ref{Space: space}.id()
	must.Succeed(t, db.Update(t.Context(), func(tx *store.Tx) error {
		must.Get(tx.Exec(insertSegment, space))(t)
		must.Get(tx.Exec(insertCounters, id, sealed.Key, sealed.Data))(t)
		for label, sequence := range sequences {
			must.Get(tx.Exec(insertPosting, id, int64(label), sequence))(t)
		}
		return nil
	}))
}

// Edits, deletions and expiry remove postings without the search service.
func TestPostingsFollowMessages(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, db := t.Context(), storetest.Open(t, e.Fresh(t), spaces.Domain, Domain, contentlink.Domain)
		check := func(_ any, err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		check(nil, db.Check(ctx))
		service := spaces.New(spaces.Config{Database: db, Observers: []func(*store.Tx, spaces.Change) error{Observe}})
		state, err := service.Spaces.Create(ctx, alice, wire.NewSpace{ID: space, Kind: wire.Group})
		check(nil, err)
		ref := Ref{Space: space}
		var sequences []int64
		for range 4 {
			m, err := service.Messages.Send(ctx, alice, space, wire.NewMessage{ID: rand.Text(), Epoch: state.Epoch, Content: sealed})
			check(nil, err)
			sequences = append(sequences, m.Sequence)
		}
		storeSegment(t, db, sequences...)
		// expect takes an x for each posting that exists, and then the state of the segment.
		expect := func(want string) {
			t.Helper()
			var got string
			check(nil, db.View(ctx, func(tx *store.Tx) error {
				found, err := lookUpPostings(tx, []Probe{{ref, []int64{0, 1, 2, 3}}})
				check(nil, err)
				for i, f := range found[0] {
					got += map[bool]string{true: "x", false: "-"}[f.Sequence == sequences[i]]
				}
				counters, err := readCounters(tx, []Ref{ref})
				check(nil, err)
				segments, err := readSegments(tx, []Ref{ref})
				switch {
				case len(segments) == 0 && counters[0].Data == nil:
					got += " gone"
				case segments[0].Stale:
					got += " stale"
				}
				return err
			}))
			if got != want {
				t.Fatalf("got %q, want %q", got, want)
			}
		}
		check(service.Messages.React(ctx, alice, space, sequences[0], wire.Replacement{Epoch: state.Epoch, Content: &sealed}))
		expect("xxxx")
		check(service.Messages.Edit(ctx, alice, space, sequences[1], wire.Edit{Epoch: state.Epoch, Revision: 1, Content: sealed}))
		expect("x-xx stale")
		check(nil, db.Update(ctx, func(tx *store.Tx) error { return Forget(tx, space, sequences[3], sequences[0], 5000) }))
		expect("--x- stale")
		check(service.Messages.Delete(ctx, alice, space, sequences[2]))
		expect("---- gone")
	})
}
