package search

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
)

const (
	segmentsPerLoad = 64
	// maxColdTime is how long a query opens segments while the cache is being preloaded.
	maxColdTime = 2 * time.Second
)

// blockScan merges the candidates of all segments, newest first. It opens a segment only when that
// may have the next candidate, so a common word needs few of them.
type blockScan struct {
	query     *query
	cache     *blockCache
	condition terms.Condition
	unopened  []index.Segment // newest first
	opened    []*segmentScan  // by the time of their next candidate, newest last
}

// segmentScan holds the remaining candidates of a segment.
type segmentScan struct {
	index.Ref
	block      *block
	candidates index.Slots
	next       int   // the slot of the newest
	created    int64 // of that message
}

func newBlockScan(q *query, cache *blockCache, segments []index.Segment) *blockScan {
	return &blockScan{query: q, cache: cache, condition: q.buildCondition(), unopened: sortSegments(segments, q.before)}
}

// sortSegments returns the segments that have messages before a time, newest first.
func sortSegments(segments []index.Segment, before int64) []index.Segment {
	segments = slices.DeleteFunc(segments, func(s index.Segment) bool { return s.Oldest >= before })
	slices.SortFunc(segments, func(a, b index.Segment) int { return cmp.Compare(b.Newest, a.Newest) })
	return segments
}

func (s *blockScan) findHits(ctx context.Context) error {
	for count := s.query.limit + 1; ; count = min(2*count, wire.MaxPageSize) {
		candidates, err := s.takeCandidates(ctx, count)
		if err != nil || len(candidates) == 0 {
			return err
		}
		if _, err := s.query.checkCandidates(ctx, candidates); err != nil {
			return err
		}
	}
}

func (s *blockScan) takeCandidates(ctx context.Context, count int) (refs []contentlink.MessageRef, _ error) {
	for len(refs) < count {
		switch last := len(s.opened) - 1; {
		case len(s.unopened) > 0 && (last < 0 || s.unopened[0].Newest > s.opened[last].created) && s.query.admitWork(s.unopened[0].Newest):
			if err := s.openSegments(ctx); err != nil {
				return nil, err
			}
		case last >= 0 && (s.query.admitWork(s.opened[last].created) || s.query.candidates == 0):
			segment := s.opened[last]
			refs, s.opened = append(refs, contentlink.MessageRef{Space: segment.Space, Sequence: segment.SequenceOf(segment.next)}), s.opened[:last]
			segment.candidates.Remove(segment.next)
			s.queueSegment(segment)
		default:
			return refs, nil
		}
	}
	return refs, nil
}

func (s *blockScan) openSegments(ctx context.Context) error {
	segments := s.unopened[:min(segmentsPerLoad, len(s.unopened))]
	s.unopened = s.unopened[len(segments):]
	blocks, err := s.cache.loadBlocks(ctx, s.query.key, segments)
	for i, b := range blocks {
		if b.unreadable { // a restore of the KMS may have lost its key, but not those of its messages
			_, _ = index.DiscardBlock.Call(ctx, s.query.env.Core, segments[i].Ref) // the next query repeats it
		}
		s.query.indexing = s.query.indexing || b.outdated || b.lacksTerms() || !s.query.key.isAuthentic(b.block)
		if candidates := b.findSlots(s.condition); !candidates.IsEmpty() {
			s.queueSegment(&segmentScan{Ref: segments[i].Ref, block: b.block, candidates: candidates})
		}
	}
	if len(s.unopened) > 0 && !s.cache.preloaded.Load() && time.Since(s.query.started) > maxColdTime {
		s.unopened, s.query.indexing = nil, true
	}
	return err
}

// queueSegment adds a segment to the opened ones, unless it has no candidate left.
func (s *blockScan) queueSegment(segment *segmentScan) {
	segment.created = math.MinInt64
	for slot := range segment.candidates.All() {
		if created := segment.block.readSlot(slot).created; created >= s.query.before {
			segment.candidates.Remove(slot)
		} else if created >= segment.created {
			segment.next, segment.created = slot, created
		}
	}
	if !segment.candidates.IsEmpty() {
		at, _ := slices.BinarySearchFunc(s.opened, segment, func(a, b *segmentScan) int { return cmp.Compare(a.created, b.created) })
		s.opened = slices.Insert(s.opened, at, segment)
	}
}
