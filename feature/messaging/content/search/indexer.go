package search

import (
	"cmp"
	"context"
	"errors"
	"hash/crc32"
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	maxAttempts   = 3
	staleInterval = 2 * time.Second
	retryInterval = time.Minute // of a space whose blocks could not be rebuilt
	sweepInterval = time.Hour
)

// indexer keeps the blocks up to date. It has no state but the cache, and the appliance refuses the
// writes of an indexer that is behind another.
type indexer struct {
	env   content.Env
	cache *blockCache
}

func (x *indexer) consumeBatch(ctx context.Context, batch contentlink.Batch) error {
	changes := map[index.Ref][]wire.Message{}
	for _, m := range batch.Messages.Messages {
		ref := index.RefOf(batch.Space, m.Sequence)
		changes[ref] = append(changes[ref], m)
	}
	for ref, changed := range changes {
		// ErrUnreadable: the KMS does not know the space, or has disabled its keys.
		if err := x.updateBlock(ctx, ref, changed); err != nil && !errors.Is(err, content.ErrUnreadable) {
			return err
		}
	}
	return nil
}

// maintainIndex handles what the feed does not deliver, such as expiry.
func (x *indexer) maintainIndex(ctx context.Context) error {
	var upgrade sync.WaitGroup
	defer upgrade.Wait()
	upgrade.Go(func() { x.upgradeIndex(ctx) })
	upgrade.Go(func() { x.upgradeTerms(ctx) })
	failed, swept := map[string]time.Time{}, time.Now()
	for ; ctx.Err() == nil; run.Sleep(ctx, staleInterval) {
		maps.DeleteFunc(failed, func(_ string, at time.Time) bool { return time.Since(at) > retryInterval })
		x.rebuildStale(ctx, failed)
		if time.Since(swept) > sweepInterval {
			if more, _ := index.Sweep.Call(ctx, x.env.Core, struct{}{}); !more { // the appliance or the link logs a failure
				swept = time.Now()
			}
		}
	}
	return nil
}

// rebuildStale skips the spaces that have failed, and adds those that fail.
func (x *indexer) rebuildStale(ctx context.Context, failed map[string]time.Time) {
	for after := ""; ; {
		stale, _ := index.ListStaleBlocks.Call(ctx, x.env.Core, after) // the appliance or the link logs a failure
		if len(stale) == 0 {
			return
		}
		for _, s := range stale {
			if after = s.Space; !failed[s.Space].IsZero() {
				continue
			}
			err := x.updateBlock(ctx, s.Ref, nil)
			if err == nil || ctx.Err() != nil || contentlink.HasCode(err, wire.CodeConflict) {
				continue
			}
			if failed[s.Space] = time.Now(); !errors.Is(err, content.ErrUnreadable) {
				x.env.Log.Warn("stale index segments not rebuilt; retrying", "space", s.Space, "err", err)
			}
		}
	}
}

func (x *indexer) updateBlock(ctx context.Context, ref index.Ref, changed []wire.Message) (err error) {
	for attempt := range maxAttempts {
		// After a conflict, the changes themselves may be outdated.
		if err = x.tryUpdate(ctx, ref, changed, attempt > 0); !contentlink.HasCode(err, wire.CodeConflict) {
			break
		}
	}
	return err
}

// tryUpdate applies changed messages to a block. A rebuild reads all messages of the segment instead,
// but analyzes only those that the cached block lacks.
func (x *indexer) tryUpdate(ctx context.Context, ref index.Ref, messages []wire.Message, rebuild bool) error {
	key, err := x.cache.keys.loadKey(ctx)
	if err != nil {
		return err
	}
	loaded, err := x.cache.loadBlocks(ctx, key, []index.Segment{{Ref: ref}})
	if err != nil {
		return err
	}
	base := loaded[0]
	if !key.isAuthentic(base.block) || base.lacksTerms() { // its postings must not get a tag or this version
		base.block, base.outdated = &block{}, true
	}
	w := newBlockBuilder(base.block)
	if rebuild || base.outdated {
		if messages, err = x.readSegment(ctx, ref); err != nil {
			return err
		}
	} else {
		for slot := range index.SegmentSize {
			w.keepMessage(slot)
		}
	}
	update := index.BlockUpdate{Segment: index.Segment{Ref: ref, Stamp: base.stamp}, Revisions: map[int64]int64{}}
	for _, m := range messages {
		if err := x.applyMessage(ctx, w, ref.Space, m); err == nil {
			update.Revisions[m.Sequence] = m.Revision
		} else if !errors.Is(err, content.ErrUnreadable) {
			return err
		}
	}
	if !base.outdated && !w.hasChanges() {
		return nil
	}
	return x.storeBlock(ctx, key, update, w)
}

func (x *indexer) readSegment(ctx context.Context, ref index.Ref) (all []wire.Message, _ error) {
	for rest := (contentlink.Range{Space: ref.Space, After: ref.SequenceOf(0) - 1, Through: ref.SequenceOf(index.SegmentSize - 1)}); ; {
		page, err := contentlink.ReadRange.Call(ctx, x.env.Core, rest)
		for _, m := range page {
			if m.Sequence <= rest.After || m.Sequence > rest.Through {
				return nil, errors.New("search: the appliance returned a message out of order")
			}
			rest.After = m.Sequence
		}
		if all = append(all, page...); err != nil || len(page) < wire.MaxPageSize {
			return all, err
		}
	}
}

// applyMessage removes a message without readable content, and then returns content.ErrUnreadable.
func (x *indexer) applyMessage(ctx context.Context, w *blockBuilder, space string, m wire.Message) error {
	slot := index.SlotOf(m.Sequence)
	if w.removeMessage(slot); m.Content == nil {
		return content.ErrUnreadable
	}
	state := slotState{m.Created.UnixMicro(), crc32.ChecksumIEEE(m.Content.Data)}
	if state == w.base.readSlot(slot) {
		w.keepMessage(slot)
		return nil
	}
	plaintext, err := x.env.Keys.OpenMessage(ctx, space, m)
	if err == nil {
		w.addMessage(slot, state, m.Sender, analyzeMessage(plaintext))
	}
	return err
}

// analyzeMessage analyzes the text, the file names and the webhook of a message.
func analyzeMessage(m envelope.Message) terms.Text {
	text := removeQuoteFallback(m.Text)
	for _, file := range m.Files {
		text += "\n" + file.Name
	}
	if m.Webhook != nil {
		text += "\n" + m.Webhook.Name + "\n" + m.Webhook.Username
	}
	return terms.Analyze(text)
}

func (x *indexer) storeBlock(ctx context.Context, key indexKey, update index.BlockUpdate, w *blockBuilder) error {
	for slot, state := range w.slots {
		if state != (slotState{}) {
			update.Covered.Add(slot)
			update.Oldest, update.Newest = min(cmp.Or(update.Oldest, state.created), state.created), max(update.Newest, state.created)
		}
	}
	plaintext := w.encodeBlock()
	built, err := parseBlock(plaintext)
	if err != nil {
		return err
	}
	key.writeTag(update.Ref, plaintext)
	built.keyID, built.version, update.Version = key.id, terms.Version, terms.Version
	// The current key is one that no removed member has.
	if update.Content.Key, err = x.env.Keys.FetchCurrentKey(ctx, update.Space); err != nil {
		return err
	}
	spaceKey, err := x.env.Keys.SpaceKey(ctx, update.Space, update.Content.Key)
	if err != nil {
		return err
	}
	defer clear(spaceKey)
	if update.Content.Data, err = encryptBlock(update.Ref, spaceKey, plaintext); err != nil {
		return err
	}
	stamp, err := index.WriteBlock.Call(ctx, x.env.Core, update)
	if err == nil {
		x.cache.putBlock(update.Ref, loadedBlock{block: built, stamp: stamp})
	}
	return err
}
