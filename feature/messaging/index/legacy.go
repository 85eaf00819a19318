package index

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// The legacy index is that of version 0.4.0, with a row for each posting. The search service reads
// it until blocks have replaced it.

const selectSegments = `SELECT space, number, stamp, stale, oldest, newest FROM msg_index_segment WHERE `

var (
	listSegments   = Domain.Query(selectSegments + `space = ? AND number >= ? ORDER BY number`)
	getStamp       = Domain.Query(`SELECT stamp FROM msg_index_segment WHERE space = ? AND number = ?`)
	markStale      = Domain.Query(`UPDATE msg_index_segment SET stale = TRUE, stamp = ? WHERE space = ? AND number = ?`)
	deleteSegment  = Domain.Query(`DELETE FROM msg_index_segment WHERE space = ? AND number = ?`)
	getCounters    = Domain.Query(`SELECT key_uri, data FROM msg_index_counters WHERE segment = ?`)
	deleteCounters = Domain.Query(`DELETE FROM msg_index_counters WHERE segment = ?`)
	getPosting     = Domain.Query(`SELECT sequence, value FROM msg_index_posting WHERE segment = ? AND label = ?`)
	anyPosting     = Domain.Query(`SELECT label FROM msg_index_posting WHERE segment = ? LIMIT 1`)
	deletePostings = Domain.Query(`DELETE FROM msg_index_posting WHERE segment = ? AND sequence >= ? AND sequence <= ?`)
)

// id keeps the postings of a segment together, in less room than the Ref needs.
func (r Ref) id() int64 {
	sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(r.Space), uint64(r.Number)))
	return int64(binary.BigEndian.Uint64(sum[:]))
}

// Counters is the encrypted table of how often each term occurs in a segment.
type Counters struct {
	Stamp int64 // 0: the segment does not exist
	wire.Sealed
}

// Probe asks for postings by label.
type Probe struct {
	Ref
	Labels []int64
}

// Found is the answer for one label. Its Sequence is 0 if there is no such posting.
type Found struct{ Sequence, Value int64 }

// Procedures of the legacy index.
const (
	// ListSegments returns, for each Ref, the segments of the space from that number on.
	ListSegments contentlink.Procedure[[]Ref, []Segment]   = "index/segments"
	ReadCounters contentlink.Procedure[[]Ref, []Counters]  = "index/counters"
	LookUp       contentlink.Procedure[[]Probe, [][]Found] = "index/lookup"
)

func registerLegacy(router *contentlink.Router, db spaces.Database) {
	ListSegments.Handle(router, contentlink.View(db, readSegments))
	ReadCounters.Handle(router, contentlink.View(db, readCounters))
	LookUp.Handle(router, contentlink.View(db, lookUpPostings))
}

func readStamp(tx *store.Tx, r Ref) (stamp int64, err error) {
	err = ignoreNone(tx.One(getStamp, []any{r.Space, r.Number}, &stamp))
	return stamp, err
}

func readSegments(tx *store.Tx, from []Ref) (all []Segment, err error) {
	for _, r := range from {
		found, err := store.All(tx, listSegments, []any{r.Space, r.Number}, scanSegment)
		if err != nil {
			return nil, err
		}
		all = append(all, found...)
	}
	return all, nil
}

func readCounters(tx *store.Tx, refs []Ref) (all []Counters, err error) {
	all = make([]Counters, len(refs))
	for i, r := range refs {
		if all[i].Stamp, err = readStamp(tx, r); err != nil {
			return nil, err
		}
		if err := ignoreNone(tx.One(getCounters, []any{r.id()}, &all[i].Key, &all[i].Data)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

func lookUpPostings(tx *store.Tx, probes []Probe) ([][]Found, error) {
	all := make([][]Found, len(probes))
	for i, p := range probes {
		all[i] = make([]Found, len(p.Labels))
		segment := p.id()
		for j, label := range p.Labels {
			if err := ignoreNone(tx.One(getPosting, []any{segment, label}, &all[i][j].Sequence, &all[i][j].Value)); err != nil {
				return nil, err
			}
		}
	}
	return all, nil
}

func deleteIfEmpty(tx *store.Tx, r Ref) (deleted bool, err error) {
	if err := tx.One(anyPosting, []any{r.id()}, new(int64)); !errors.Is(err, store.ErrNone) {
		return false, err
	}
	if _, err := tx.Exec(deleteSegment, r.Space, r.Number); err != nil {
		return false, err
	}
	_, err = tx.Exec(deleteCounters, r.id())
	return true, err
}

// forgetPostings removes the postings of messages, and the counters of segments that become empty.
func forgetPostings(tx *store.Tx, space string, sequences []int64) error {
	for sequences = slices.Sorted(slices.Values(sequences)); len(sequences) > 0; {
		r, n := RefOf(space, sequences[0]), 1
		for n < len(sequences) && sequences[n] <= sequences[n-1]+1 && RefOf(space, sequences[n]) == r {
			n++
		}
		if err := forgetRun(tx, r, sequences[0], sequences[n-1]); err != nil {
			return err
		}
		sequences = sequences[n:]
	}
	return nil
}

// forgetRun takes consecutive messages together, because it scans the postings of the segment.
func forgetRun(tx *store.Tx, r Ref, first, last int64) error {
	if n, err := tx.Exec(deletePostings, r.id(), first, last); n == 0 || err != nil {
		return err
	}
	if deleted, err := deleteIfEmpty(tx, r); deleted || err != nil {
		return err
	}
	_, err := tx.Exec(markStale, newStamp(), r.Space, r.Number)
	return err
}
