package search

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/feature/messaging/envelope"
	"github.com/sotto-edge/sotto/internal/feature/messaging/index"
	"github.com/sotto-edge/sotto/internal/feature/messaging/terms"
	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/run"
)

const (
	maxMessageTerms = 1024
	postingsBlock   = 8 // the postings of a message are padded to a multiple of it
	// maxWritePostings bounds how long one write holds up the senders of messages.
	maxWritePostings = 8192
	maxAttempts      = 3
	staleInterval    = time.Minute
)

// indexer keeps the segments up to date. It has no state but the cache, and the appliance refuses
// the writes of an indexer that is behind another.
type indexer struct {
	env   content.Env
	cache *countersCache
}

// task is the work on one segment.
type task struct {
	index.Ref
	edited  []wire.Message
	rebuild bool // if the segment is stale
}

// consume takes only edits from a batch. It reads new messages again, because their postings must be
// added in the order of sequence numbers.
func (x *indexer) consume(ctx context.Context, batch contentlink.Batch) error {
	tasks := map[index.Ref]task{}
	for _, m := range batch.Messages.Messages {
		if m.Content == nil {
			continue
		}
		ref := index.RefOf(batch.Space, m.Sequence)
		t := task{Ref: ref, edited: tasks[ref].edited}
		if m.Revision > 0 {
			t.edited = append(t.edited, m)
		}
		tasks[ref] = t
	}
	for _, t := range tasks {
		if err := x.updateSegment(ctx, t); err != nil {
			return err
		}
	}
	return nil
}

// rebuildStale removes the terms of edited, deleted and expired messages from the counters. It runs
// periodically, so that many changes of a segment cost one rebuild.
func (x *indexer) rebuildStale(ctx context.Context) error {
	for after := ""; ctx.Err() == nil; {
		stale, err := index.ListStale.Call(ctx, x.env.Core, after)
		for _, s := range stale {
			after, err = s.Space, errors.Join(err, x.updateSegment(ctx, task{Ref: s.Ref, rebuild: true}))
		}
		if err != nil && ctx.Err() == nil {
			x.env.Log.Warn("stale index segments not rebuilt; retrying", "err", err)
		}
		if len(stale) == 0 || err != nil {
			after = ""
			run.Sleep(ctx, staleInterval)
		}
	}
	return nil
}

func (x *indexer) updateSegment(ctx context.Context, t task) (err error) {
	for range maxAttempts {
		if err = x.tryUpdate(ctx, t); !contentlink.HasCode(err, wire.CodeConflict) {
			break
		}
		t.rebuild = t.rebuild || len(t.edited) > 0 // an edit may be outdated
	}
	if errors.Is(err, content.ErrUnreadable) { // the KMS does not know the space, or has disabled its keys
		return nil
	}
	return err
}

func (x *indexer) tryUpdate(ctx context.Context, t task) error {
	ref := t.Ref
	w, err := x.openSegment(ctx, ref, t.rebuild)
	if err != nil {
		return err
	}
	for _, m := range t.edited {
		if w.stale && m.Sequence <= w.counters.last { // otherwise its revision is indexed, or is read below
			if err := w.addMessage(ctx, m); err != nil {
				return err
			}
		}
	}
	through := (ref.Number + 1) * index.SegmentSize
	for more := w.counters.last < through; more; {
		messages, err := contentlink.ReadRange.Call(ctx, x.env.Core, contentlink.Range{Space: ref.Space, After: w.counters.last, Through: through})
		if err != nil {
			return err
		}
		for _, m := range messages {
			if m.Sequence <= w.counters.last || m.Sequence > through {
				return errors.New("search: the appliance returned a message out of order")
			}
			if err := w.addMessage(ctx, m); err != nil {
				return err
			}
		}
		more = len(messages) == wire.MaxPageSize
	}
	return w.flush(ctx, false)
}

// openSegment continues a segment, or starts it again if it is to be rebuilt or is under a key that a
// removed member has.
func (x *indexer) openSegment(ctx context.Context, ref index.Ref, rebuild bool) (*segmentWriter, error) {
	resource, err := x.env.Keys.FetchResource(ctx, ref.Space)
	if err != nil {
		return nil, err
	}
	segments, err := index.ListSegments.Call(ctx, x.env.Core, []index.Ref{ref})
	if err != nil {
		return nil, err
	}
	w, current := &segmentWriter{indexer: x}, resource.Current.String()
	if len(segments) > 0 && segments[0].Ref == ref {
		if w.update.Segment = segments[0]; !segments[0].Stale || !rebuild {
			loaded, err := x.cache.load(ctx, segments[:1])
			if err != nil {
				return nil, err
			}
			if c := loaded[0].counters; c != nil && c.keyURI == current {
				w.counters, w.stale = c.clone(), segments[0].Stale
				return w, nil
			}
		}
	}
	key, err := x.env.Keys.SpaceKey(ctx, ref.Space, current)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	w.update = index.Update{Segment: index.Segment{Ref: ref, Stamp: w.update.Stamp}, Replace: w.update.Stamp != 0}
	w.counters, err = newCounters(ref, current, key)
	return w, err
}

// segmentWriter adds messages to one segment.
type segmentWriter struct {
	*indexer
	counters *counters
	update   index.Update
	postings int  // in update
	stale    bool // the segment was stale, and is not being rebuilt
}

// analyzeMessage returns the searchable words of a message's file names and text.
func analyzeMessage(m envelope.Message) (words []terms.Word) {
	for _, file := range m.Files {
		words = append(words, terms.Analyze(file.Name)...)
	}
	return append(words, terms.Analyze(removeQuoteFallback(m.Text))...)
}

func hashTerms(words []terms.Word) (ids []termID) {
	for _, term := range terms.Distinct(words) {
		ids = append(ids, hashTerm(term))
	}
	return ids
}

func (w *segmentWriter) addMessage(ctx context.Context, m wire.Message) error {
	if w.postings >= maxWritePostings {
		if err := w.flush(ctx, true); err != nil {
			return err
		}
	}
	w.counters.last = max(w.counters.last, m.Sequence)
	if m.Content == nil {
		return nil
	}
	plaintext, err := w.env.Keys.OpenMessage(ctx, w.update.Space, m)
	if err != nil && !errors.Is(err, content.ErrUnreadable) {
		return err
	}
	ids := hashTerms(analyzeMessage(plaintext))
	entry := index.Entry{Sequence: m.Sequence, Revision: m.Revision, Postings: buildPostings(w.counters, ids[:min(len(ids), maxMessageTerms)])}
	w.update.Entries, w.postings = append(w.update.Entries, entry), w.postings+len(entry.Postings)
	created := m.Created.UnixMicro()
	w.update.Oldest, w.update.Newest = min(cmp.Or(w.update.Oldest, created), created), max(w.update.Newest, created)
	return nil
}

// buildPostings counts the terms of a message. Even one without terms gets postings: their removal
// is what marks the segment as stale after an edit.
func buildPostings(c *counters, ids []termID) (postings []index.Posting) {
	filter := filterOf(ids)
	for _, id := range ids {
		label, pad := c.deriveLabel(id, c.increment(id))
		postings = append(postings, index.Posting{Label: label, Value: int64(filter ^ pad)})
	}
	for len(postings) == 0 || len(postings)%postingsBlock != 0 {
		var random [16]byte
		_, _ = rand.Read(random[:]) // never fails
		postings = append(postings, index.Posting{Label: int64(binary.BigEndian.Uint64(random[:])), Value: int64(binary.BigEndian.Uint64(random[8:]))})
	}
	slices.SortFunc(postings, func(a, b index.Posting) int { return cmp.Compare(a.Label, b.Label) })
	return postings
}

// flush stores the added messages. A partial segment stays stale, so that it is completed after a
// crash.
func (w *segmentWriter) flush(ctx context.Context, partial bool) (err error) {
	if len(w.update.Entries) == 0 && !w.update.Replace && w.update.Stale == w.stale {
		return nil
	}
	w.update.Stale, w.update.Counters.Key = partial || w.stale, w.counters.keyURI
	if w.update.Counters.Data, err = w.counters.seal(); err != nil {
		return err
	}
	if w.update.Stamp, err = index.Write.Call(ctx, w.env.Core, w.update); err != nil {
		return err
	}
	if w.update.Stamp != 0 {
		w.cache.put(w.update.Ref, cachedCounters{w.update.Stamp, w.counters.clone()})
	}
	w.update.Replace, w.update.Entries, w.postings = false, nil, 0
	return nil
}
