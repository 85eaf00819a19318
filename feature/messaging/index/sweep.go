package index

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// Sweep cleans up after version 0.4.0. It deletes some legacy segments that blocks have replaced, and
// discards some blocks whose messages a node of that version has expired. It reports whether it found any.
const Sweep contentlink.Procedure[struct{}, bool] = "index/sweep"

const sweepBatch = 32

var (
	listReplacedSegments = Domain.Query(selectSegments + `space IN (SELECT c.space FROM msg_cursor c
		LEFT JOIN msg_cursor legacy ON legacy.space = c.space AND legacy.service = ?
		WHERE c.service = ? AND c.version >= COALESCE(legacy.version, 0)) LIMIT ?`)
	listExpiredBlocks = Domain.Query(selectBlocks + `NOT stale AND NOT EXISTS
		(SELECT 1 FROM msg_message m WHERE m.space = msg_index_block.space AND m.sequence = msg_index_block.lowest) LIMIT ?`)
	deleteCursor = Domain.Query(`DELETE FROM msg_cursor WHERE space = ? AND service = ?`)
)

// sweepIndex uses a transaction for each segment, so that it does not hold up the senders of messages.
func sweepIndex(ctx context.Context, db spaces.Database) (found bool, err error) {
	var replaced, expired []Segment
	if err := db.View(ctx, func(tx *store.Tx) (err error) {
		if replaced, err = store.All(tx, listReplacedSegments, []any{wire.SearchService, Cursor, sweepBatch}, scanSegment); err == nil {
			expired, err = store.All(tx, listExpiredBlocks, []any{sweepBatch}, scanSegment)
		}
		return err
	}); err != nil {
		return false, err
	}
	for _, s := range expired {
		if err := db.Update(ctx, func(tx *store.Tx) error { return discardBlock(tx, s.Ref) }); err != nil {
			return false, err
		}
	}
	for _, s := range replaced {
		if err := db.Update(ctx, func(tx *store.Tx) error { return deleteLegacySegment(tx, s.Ref) }); err != nil {
			return false, err
		}
	}
	return len(replaced)+len(expired) > 0, nil
}

// deleteLegacySegment also deletes the legacy cursor of the space.
func deleteLegacySegment(tx *store.Tx, r Ref) error {
	if _, err := tx.Exec(deleteCursor, r.Space, wire.SearchService); err != nil {
		return err
	}
	if _, err := tx.Exec(deletePostings, r.id(), r.SequenceOf(0), r.SequenceOf(SegmentSize-1)); err != nil {
		return err
	}
	_, err := deleteIfEmpty(tx, r)
	return err
}
