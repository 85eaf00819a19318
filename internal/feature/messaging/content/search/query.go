package search

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"github.com/sotto-edge/sotto/internal/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/feature/messaging/index"
	"github.com/sotto-edge/sotto/internal/feature/messaging/terms"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
)

const (
	defaultHits = 20
	// A round takes the newest segments. Both its width and each segment's step double, so that a common
	// word costs few lookups and a rare one few round trips.
	firstWidth, maxWidth = 32, 512
	firstStep            = 2
	// The work limit of a query.
	maxLookups, maxCandidates = 200_000, 20_000
)

// query merges the postings of all segments, newest first.
type query struct {
	words  []terms.Word
	ids    []termID
	sender string
	before int64 // microseconds
	limit  int
	// The delivery filter applies to a bot outside its direct spaces.
	bot    string
	direct []string

	hits                []wire.Hit // newest first, at most limit + 1
	lookups, candidates int
}

// segmentScan reads the postings of a segment's rarest query term backwards.
type segmentScan struct {
	index.Segment           // Newest bounds the messages that have not been read
	counters      *counters // nil: not loaded yet
	term          termID
	remaining     int
	step          int
}

func parseQuery(in wire.Query) (*query, error) {
	if len(in.Text) > wire.MaxQueryBytes {
		return nil, wire.Errorf(wire.CodeTooLarge, "the query has %d bytes; the limit is %d", len(in.Text), wire.MaxQueryBytes)
	}
	q := &query{words: terms.Analyze(in.Text), sender: in.Sender, before: math.MaxInt64, limit: cmp.Or(in.Limit, defaultHits)}
	if q.ids = hashTerms(q.words); !in.Before.IsZero() {
		q.before = in.Before.UnixMicro()
	}
	switch {
	case len(q.words) > wire.MaxQueryTerms:
		return nil, wire.Errorf(wire.CodeTooLarge, "the query has %d words; the limit is %d", len(q.words), wire.MaxQueryTerms)
	case q.limit < 1 || q.limit > wire.MaxHits:
		return nil, wire.Errorf(wire.CodeBadRequest, "limit must be 1 to %d", wire.MaxHits)
	case in.Space != "" && !wire.IsSpaceID(in.Space):
		return nil, wire.Errorf(wire.CodeBadRequest, "space must be the ID of a space")
	}
	return q, nil
}

func (q *query) execute(ctx context.Context, s *Searcher, spaces []string) (out wire.Hits, err error) {
	scans, err := q.listScans(ctx, s, spaces)
	for width := firstWidth; err == nil && len(scans) > 0; width = min(2*width, maxWidth) {
		if out.Incomplete = q.lookups > maxLookups || q.candidates > maxCandidates; out.Incomplete {
			break
		}
		slices.SortFunc(scans, func(a, b *segmentScan) int { return cmp.Compare(b.Newest, a.Newest) })
		round := scans[:min(width, len(scans))]
		if err = q.loadCounters(ctx, s, round); err == nil {
			err = q.readRound(ctx, s, slices.DeleteFunc(slices.Clone(round), func(c *segmentScan) bool { return c.remaining == 0 }))
		}
		scans = slices.DeleteFunc(scans, func(c *segmentScan) bool {
			return c.remaining == 0 || len(q.hits) > q.limit && c.Newest < q.hits[q.limit].Message.Created.UnixMicro()
		})
	}
	if out.Hits = append([]wire.Hit{}, q.hits[:min(len(q.hits), q.limit)]...); len(q.hits) > q.limit {
		out.Next = q.hits[q.limit-1].Message.Created
	}
	return out, err
}

func (q *query) listScans(ctx context.Context, s *Searcher, spaces []string) (scans []*segmentScan, err error) {
	if len(q.ids) == 0 {
		return nil, nil
	}
	refs, allowed := make([]index.Ref, len(spaces)), map[string]bool{}
	for i, space := range spaces {
		refs[i].Space, allowed[space] = space, true
	}
	segments, err := index.ListSegments.Call(ctx, s.env.Core, refs)
	for _, segment := range segments {
		if allowed[segment.Space] && segment.Oldest < q.before {
			scans = append(scans, &segmentScan{Segment: segment, remaining: math.MaxInt, step: firstStep})
		}
	}
	return scans, err
}

// loadCounters chooses the term of each scan that has not started.
func (q *query) loadCounters(ctx context.Context, s *Searcher, round []*segmentScan) error {
	var starting []*segmentScan
	var segments []index.Segment
	for _, scan := range round {
		if scan.counters == nil {
			starting, segments = append(starting, scan), append(segments, scan.Segment)
		}
	}
	loaded, err := s.cache.load(ctx, segments)
	if err != nil {
		return err
	}
	for i, scan := range starting {
		if scan.counters = loaded[i].counters; scan.counters == nil {
			if !scan.Stale { // a restore of the KMS may have lost its key, but not those of its messages
				_, _ = index.MarkStale.Call(ctx, s.cache.env.Core, scan.Ref) // the next query repeats it
			}
			scan.remaining = 0
			continue
		}
		scan.Stale = scan.Stale || loaded[i].stamp != scan.Stamp
		for _, id := range q.ids {
			if _, count := scan.counters.find(id); count < scan.remaining {
				scan.term, scan.remaining = id, count
			}
		}
	}
	return nil
}

// readRound takes one step in each scan, and checks the messages whose filters have all terms.
func (q *query) readRound(ctx context.Context, s *Searcher, round []*segmentScan) error {
	if len(round) == 0 {
		return nil
	}
	probes, pads := make([]index.Probe, len(round)), make([][]uint64, len(round))
	for i, scan := range round {
		probes[i].Ref = scan.Ref
		for range min(scan.step, scan.remaining) {
			scan.remaining--
			label, pad := scan.counters.deriveLabel(scan.term, scan.remaining)
			probes[i].Labels, pads[i] = append(probes[i].Labels, label), append(pads[i], pad)
		}
		scan.step *= 2
		q.lookups += len(pads[i])
	}
	found, err := index.LookUp.Call(ctx, s.env.Core, probes)
	if err = checkAnswers(len(found), len(probes), err); err != nil {
		return err
	}
	var candidates []contentlink.MessageRef
	scanOf, wanted := map[contentlink.MessageRef]*segmentScan{}, filterOf(q.ids)
	for i, scan := range round {
		if err := checkAnswers(len(found[i]), len(pads[i]), nil); err != nil {
			return err
		}
		for j, posting := range found[i] {
			if posting.Sequence != 0 && (uint64(posting.Value)^pads[i][j])&wanted == wanted {
				ref := contentlink.MessageRef{Space: scan.Space, Sequence: posting.Sequence}
				candidates, scanOf[ref] = append(candidates, ref), scan
			}
		}
	}
	q.candidates += len(candidates)
	for chunk := range slices.Chunk(candidates, wire.MaxPageSize) {
		messages, err := contentlink.ReadMessages.Call(ctx, s.env.Core, chunk)
		if err = checkAnswers(len(messages), len(chunk), err); err != nil {
			return err
		}
		for i, m := range messages {
			if m == nil {
				continue
			}
			if scan := scanOf[chunk[i]]; !scan.Stale { // the postings of edits are out of order
				scan.Newest = m.Created.UnixMicro()
			}
			if err := q.checkCandidate(ctx, s, chunk[i].Space, *m); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkCandidate adds a message to the hits if it matches and is among the newest.
func (q *query) checkCandidate(ctx context.Context, s *Searcher, space string, m wire.Message) error {
	position, _ := slices.BinarySearchFunc(q.hits, m, func(h wire.Hit, m wire.Message) int { return m.Created.Compare(h.Message.Created) })
	if position > q.limit || m.Created.UnixMicro() >= q.before || q.sender != "" && m.Sender != q.sender {
		return nil
	}
	if q.bot != "" && !m.Concerns(q.bot) && !slices.Contains(q.direct, space) {
		return nil
	}
	if slices.ContainsFunc(q.hits, func(h wire.Hit) bool { return h.Space == space && h.Message.Sequence == m.Sequence }) {
		return nil // an edit can be indexed twice
	}
	plaintext, err := s.env.Keys.OpenMessage(ctx, space, m)
	if errors.Is(err, content.ErrUnreadable) {
		return nil
	} else if err != nil {
		return err
	}
	if matches := terms.Match(q.words, analyzeMessage(plaintext)); matches != nil {
		q.hits = slices.Insert(q.hits, position, wire.Hit{Space: space, Message: m, Matches: matches})
		q.hits = q.hits[:min(len(q.hits), q.limit+1)]
	}
	return nil
}
