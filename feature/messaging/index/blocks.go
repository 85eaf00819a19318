package index

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	selectBlocks = `SELECT space, number, stamp, stale, oldest, newest FROM msg_index_block WHERE `
	whereRef     = ` WHERE space = ? AND number = ?`
	maxReadBytes = 8 << 20 // an answer ends with the block that exceeds it
)

var (
	listSpaceBlocks   = Domain.Query(selectBlocks + `space = ?`)
	listAccountBlocks = Domain.Query(selectBlocks + `space IN (SELECT space FROM msg_member WHERE account = ?)`)
	listStaleBlocks   = Domain.Query(selectBlocks + `stale AND space > ? ORDER BY space, number LIMIT ?`)
	listRecentBlocks  = Domain.Query(selectBlocks + `NOT stale ORDER BY newest DESC LIMIT ?`)
	listEarlierBlocks = Domain.Query(selectBlocks + `NOT stale AND terms_version < ? AND (space, number) > (?, ?) ORDER BY space, number LIMIT ?`)
	getBlockState     = Domain.Query(`SELECT stamp, terms_version FROM msg_index_block` + whereRef)
	getBlockStamp     = Domain.Query(`SELECT stamp FROM msg_index_block` + whereRef)
	getCovered        = Domain.Query(`SELECT covered FROM msg_index_block` + whereRef)
	setCovered        = Domain.Query(`UPDATE msg_index_block SET covered = ?` + whereRef)
	markBlockStale    = Domain.Query(`UPDATE msg_index_block SET stale = TRUE, stamp = ?` + whereRef)
	insertBlock       = Domain.Query(`INSERT INTO msg_index_block (space, number, stamp, stale, oldest, newest, lowest, covered, terms_version) VALUES (?, ?, ?, FALSE, ?, ?, ?, ?, ?)`)
	deleteBlockState  = Domain.Query(`DELETE FROM msg_index_block` + whereRef)
	getData           = Domain.Query(`SELECT key_uri, data FROM msg_index_data` + whereRef)
	insertData        = Domain.Query(`INSERT INTO msg_index_data (space, number, key_uri, data) VALUES (?, ?, ?, ?)`)
	deleteData        = Domain.Query(`DELETE FROM msg_index_data` + whereRef)
	listRevisions     = Domain.Query(`SELECT sequence, revision FROM msg_message WHERE space = ? AND sequence >= ? AND sequence <= ? AND key_uri <> ''`)
)

// Scope selects one space or, if that is empty, the spaces of an account.
type Scope struct{ Account, Space string }

// BlockRequest asks for the block of a segment.
type BlockRequest struct {
	Ref
	Cached int64 // the data is omitted if the segment has this stamp
}

// VersionRequest asks for the segments after a given one whose terms have a lower version.
type VersionRequest struct {
	After Ref
	Below int
}

// Block is the encrypted index of a segment. That of a stale segment has no data.
type Block struct {
	Stamp   int64 // 0: the segment does not exist
	Version int   // of its terms
	wire.Sealed
}

// BlockUpdate replaces a block. It fails with the code conflict unless the segment still has the Stamp
// and the messages are still at the Revisions.
type BlockUpdate struct {
	Segment
	Covered   Slots           // empty: delete the block
	Revisions map[int64]int64 // by sequence number, of the messages that the stored data lacks
	Content   wire.Sealed
	Version   int // of its terms
}

// Procedures of the appliance.
const (
	ListBlocks contentlink.Procedure[Scope, []Segment] = "index/blocks"
	// ListStaleBlocks returns some stale segments of the spaces that follow the given one.
	ListStaleBlocks contentlink.Procedure[string, []Segment] = "index/blocks/stale"
	// ListRecentBlocks returns the segments with the newest messages, newest first.
	ListRecentBlocks contentlink.Procedure[struct{}, []Segment] = "index/blocks/recent"
	// ListEarlierBlocks returns some of the requested segments, in order.
	ListEarlierBlocks contentlink.Procedure[VersionRequest, []Segment] = "index/blocks/earlier"
	// ReadBlocks answers the first requests, at least one.
	ReadBlocks contentlink.Procedure[[]BlockRequest, []Block] = "index/blocks/read"
	// WriteBlock returns the new stamp.
	WriteBlock contentlink.Procedure[BlockUpdate, int64] = "index/blocks/write"
	// DiscardBlock has a block rebuilt.
	DiscardBlock contentlink.Procedure[Ref, struct{}] = "index/blocks/discard"
)

func listBlocks(tx *store.Tx, scope Scope) ([]Segment, error) {
	if scope.Space != "" {
		return store.All(tx, listSpaceBlocks, []any{scope.Space}, scanSegment)
	}
	return store.All(tx, listAccountBlocks, []any{scope.Account}, scanSegment)
}

func listRecentSegments(tx *store.Tx, _ struct{}) ([]Segment, error) {
	return store.All(tx, listRecentBlocks, []any{maxRecent}, scanSegment)
}

func listEarlierSegments(tx *store.Tx, r VersionRequest) ([]Segment, error) {
	return store.All(tx, listEarlierBlocks, []any{r.Below, r.After.Space, r.After.Number, maxStale}, scanSegment)
}

func readBlocks(tx *store.Tx, requests []BlockRequest) (blocks []Block, _ error) {
	size := 0
	for _, r := range requests {
		var b Block
		err := tx.One(getBlockState, []any{r.Space, r.Number}, &b.Stamp, &b.Version)
		if err == nil && b.Stamp != r.Cached {
			err = tx.One(getData, []any{r.Space, r.Number}, &b.Key, &b.Data)
		}
		if ignoreNone(err) != nil {
			return nil, err
		}
		if blocks, size = append(blocks, b), size+len(b.Data); size > maxReadBytes {
			break
		}
	}
	return blocks, nil
}

func checkBlockUpdate(tx *store.Tx, u BlockUpdate) error {
	var stamp int64
	if err := ignoreNone(tx.One(getBlockStamp, []any{u.Space, u.Number}, &stamp)); err != nil {
		return err
	} else if stamp != u.Stamp {
		return newConflict()
	}
	sequences := slices.Sorted(maps.Keys(u.Revisions))
	if len(sequences) == 0 {
		return nil
	}
	first, last := max(sequences[0], u.SequenceOf(0)), min(sequences[len(sequences)-1], u.SequenceOf(SegmentSize-1))
	unchanged := 0
	_, err := store.All(tx, listRevisions, []any{u.Space, first, last}, func(row store.Row) (struct{}, error) {
		var sequence, revision int64
		err := row.Scan(&sequence, &revision)
		if indexed, ok := u.Revisions[sequence]; ok && indexed == revision {
			unchanged++
		}
		return struct{}{}, err
	})
	if err == nil && unchanged != len(sequences) {
		return newConflict()
	}
	return err
}

func writeBlock(tx *store.Tx, u BlockUpdate) (stamp int64, err error) {
	if err := checkBlockUpdate(tx, u); err != nil {
		return 0, err
	}
	if err := deleteBlock(tx, u.Ref); err != nil || u.Covered.IsEmpty() {
		return 0, err
	}
	stamp, lowest := newStamp(), u.SequenceOf(slices.Collect(u.Covered.All())[0])
	if _, err := tx.Exec(insertBlock, u.Space, u.Number, stamp, u.Oldest, u.Newest, lowest, encodeSlots(u.Covered), u.Version); err != nil {
		return 0, err
	}
	_, err = tx.Exec(insertData, u.Space, u.Number, u.Content.Key, u.Content.Data)
	return stamp, err
}

func encodeSlots(slots Slots) (encoded []byte) {
	for _, word := range slots {
		encoded = binary.BigEndian.AppendUint64(encoded, word)
	}
	return encoded
}

func deleteBlock(tx *store.Tx, r Ref) error {
	if _, err := tx.Exec(deleteData, r.Space, r.Number); err != nil {
		return err
	}
	_, err := tx.Exec(deleteBlockState, r.Space, r.Number)
	return err
}

func discardBlock(tx *store.Tx, r Ref) error {
	if _, err := tx.Exec(deleteData, r.Space, r.Number); err != nil {
		return err
	}
	_, err := tx.Exec(markBlockStale, newStamp(), r.Space, r.Number)
	return err
}

func uncoverSlots(tx *store.Tx, r Ref, removed []int) error {
	var encoded []byte
	if err := tx.One(getCovered, []any{r.Space, r.Number}, &encoded); err != nil {
		return ignoreNone(err)
	}
	var covered Slots
	if _, err := binary.Decode(encoded, binary.BigEndian, covered[:]); err != nil || !slices.ContainsFunc(removed, covered.Has) {
		return err
	}
	for _, slot := range removed {
		covered.Remove(slot)
	}
	if covered.IsEmpty() {
		return deleteBlock(tx, r)
	}
	if _, err := tx.Exec(setCovered, encodeSlots(covered), r.Space, r.Number); err != nil {
		return err
	}
	return discardBlock(tx, r)
}
