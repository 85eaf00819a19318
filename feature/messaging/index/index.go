// Package index stores the encrypted search index in the appliance's database
// (docs/reference/messaging-services.md#index). The search service writes and reads it through the
// procedures of this package; the appliance holds no key to it.
//
// Call [Register], add [Observe] to spaces.Config.Observers, and call [Forget] when messages are
// removed in any other way.
//
// Guarantee: the data of a block exists only while all the revisions that it covers do, whether or
// not the search service is running.
package index

import (
	"context"
	"embed"
	"errors"
	"math"
	"math/rand/v2"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

//go:embed migrations
var migrations embed.FS

// Domain holds the tables of this package.
var Domain = store.NewDomain("messaging_index", migrations)

const (
	// SegmentSize is the number of consecutive sequence numbers that one block indexes.
	SegmentSize = 512
	// Cursor names the indexer's position in the feed. That of the legacy index is wire.SearchService.
	Cursor = "search/blocks"

	// Limits of the segments in one answer.
	maxStale  = 200
	maxRecent = 8192
)

// Ref names a segment.
type Ref struct {
	Space  string
	Number int64
}

// RefOf returns the segment of a message.
func RefOf(space string, sequence int64) Ref { return Ref{space, (sequence - 1) / SegmentSize} }

// SlotOf returns the position of a message in its segment.
func SlotOf(sequence int64) int { return int(uint64(sequence-1) % SegmentSize) }

// SequenceOf returns the sequence number of the message in a slot.
func (r Ref) SequenceOf(slot int) int64 { return r.Number*SegmentSize + int64(slot) + 1 }

// Segment is the state of a segment.
type Segment struct {
	Ref
	Stamp          int64 // changes with every write; 0: the segment does not exist
	Stale          bool  `json:",omitempty"` // it must be rebuilt, because messages have changed
	Oldest, Newest int64 // creation times of its messages, in microseconds
}

// Register serves the procedures.
func Register(router *contentlink.Router, db spaces.Database) {
	ListBlocks.Handle(router, contentlink.View(db, listBlocks))
	ListStaleBlocks.Handle(router, contentlink.View(db, func(tx *store.Tx, after string) ([]Segment, error) {
		return store.All(tx, listStaleBlocks, []any{after, maxStale}, scanSegment)
	}))
	ListRecentBlocks.Handle(router, contentlink.View(db, listRecentSegments))
	ListEarlierBlocks.Handle(router, contentlink.View(db, listEarlierSegments))
	ReadBlocks.Handle(router, contentlink.View(db, readBlocks))
	WriteBlock.Handle(router, adaptUpdate(db, writeBlock))
	DiscardBlock.Handle(router, adaptUpdate(db, func(tx *store.Tx, r Ref) (struct{}, error) { return struct{}{}, discardBlock(tx, r) }))
	Sweep.Handle(router, func(ctx context.Context, _ struct{}) (bool, error) { return sweepIndex(ctx, db) })
	registerLegacy(router, db)
}

// adaptUpdate is contentlink.View for a transaction that writes.
func adaptUpdate[In, Out any](db spaces.Database, write func(*store.Tx, In) (Out, error)) func(context.Context, In) (Out, error) {
	return func(ctx context.Context, in In) (out Out, err error) {
		err = db.Update(ctx, func(tx *store.Tx) (err error) {
			out, err = write(tx, in)
			return err
		})
		return out, err
	}
}

func scanSegment(row store.Row) (s Segment, err error) {
	err = row.Scan(&s.Space, &s.Number, &s.Stamp, &s.Stale, &s.Oldest, &s.Newest)
	return s, err
}

func ignoreNone(err error) error {
	if errors.Is(err, store.ErrNone) {
		return nil
	}
	return err
}

func newStamp() int64 { return 1 + rand.Int64N(math.MaxInt64) }

func newConflict() error {
	return wire.Errorf(wire.CodeConflict, "the segment or one of its messages has changed")
}

// Observe removes a message from the index when it is edited or deleted.
func Observe(tx *store.Tx, c spaces.Change) error {
	if c.Previous == nil || c.Previous.Content == nil || c.Message.Content != nil && c.Message.Revision == c.Previous.Revision {
		return nil
	}
	return Forget(tx, c.Space.ID, c.Message.Sequence)
}

// Forget deletes the data of the blocks that cover the messages. The search service rebuilds those
// that have other messages.
func Forget(tx *store.Tx, space string, sequences ...int64) error {
	slots := map[Ref][]int{}
	for _, sequence := range sequences {
		r := RefOf(space, sequence)
		slots[r] = append(slots[r], SlotOf(sequence))
	}
	for r, removed := range slots {
		if err := uncoverSlots(tx, r, removed); err != nil {
			return err
		}
	}
	return forgetPostings(tx, space, sequences)
}
