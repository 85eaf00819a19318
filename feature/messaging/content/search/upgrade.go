package search

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// upgradeTerms rebuilds the blocks of an earlier terms.Version, which answer queries until then. It
// keeps watching, because another process or a restore may bring back such blocks.
func (x *indexer) upgradeTerms(ctx context.Context) {
	for failing := false; ctx.Err() == nil; run.Sleep(ctx, retryInterval) {
		rebuilt, err := x.rebuildEarlierBlocks(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			x.env.Log.Warn("search index not upgraded yet; retrying", "err", err)
		}
		if failing = err != nil; !failing && rebuilt > 0 {
			x.env.Log.Info("search index upgraded", "blocks", rebuilt)
		}
	}
}

func (x *indexer) rebuildEarlierBlocks(ctx context.Context) (rebuilt int, failure error) {
	failed := "" // one space does not hold up the others
	for request := (index.VersionRequest{Below: terms.Version}); ; {
		segments, err := index.ListEarlierBlocks.Call(ctx, x.env.Core, request)
		if err != nil || len(segments) == 0 {
			return rebuilt, cmp.Or(failure, err)
		}
		for _, s := range segments {
			if request.After = s.Ref; s.Space == failed {
				continue
			}
			if !x.cache.getBlock(s.Ref).lacksTerms() { // the stored version decides
				x.cache.removeBlock(s.Ref)
			}
			if err := x.updateBlock(ctx, s.Ref, nil); err == nil {
				rebuilt++
			} else if failed = s.Space; !errors.Is(err, content.ErrUnreadable) {
				failure = err
			}
		}
	}
}

// upgradeIndex rebuilds the blocks that the index key does not authenticate, and then enforces the key.
// It keeps watching, because a restored KMS may have a new key.
func (x *indexer) upgradeIndex(ctx context.Context) {
	retry := run.Backoff{Shortest: time.Second, Longest: retryInterval, Steady: retryInterval}
	for failing := false; ; {
		err := x.tryUpgrade(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			x.env.Log.Warn("search index not authenticated yet; retrying", "err", err)
		}
		if failing = err != nil; !retry.Wait(ctx, 0) {
			return
		}
	}
}

func (x *indexer) tryUpgrade(ctx context.Context) error {
	if key, err := x.cache.keys.loadKey(ctx); err != nil || key.enforced {
		return err
	}
	var failure error // one space does not hold up the others
	for after, more := "", true; more; {
		spaces, err := contentlink.ListSpaces.Call(ctx, x.env.Core, after)
		if err != nil {
			return err
		}
		for _, after = range spaces {
			failure = cmp.Or(failure, x.upgradeSpace(ctx, after))
		}
		more = len(spaces) > 0
	}
	if err := cmp.Or(failure, x.checkLegacyReplaced(ctx)); err != nil {
		return err
	}
	err := x.cache.keys.enforceKey(ctx)
	if err == nil {
		x.env.Log.Info("search index authenticated")
	}
	return err
}

func (x *indexer) upgradeSpace(ctx context.Context, space string) error {
	segments, err := index.ListBlocks.Call(ctx, x.env.Core, index.Scope{Space: space})
	for _, s := range segments {
		if err := x.updateBlock(ctx, s.Ref, nil); err != nil && !errors.Is(err, content.ErrUnreadable) {
			return err
		}
	}
	return err
}

// checkLegacyReplaced fails while queries still need the index of version 0.4.0, which has no tags.
func (x *indexer) checkLegacyReplaced(ctx context.Context) error {
	for cursor := (contentlink.Cursor{Service: index.Cursor}); ; {
		page, err := contentlink.ListPending.Call(ctx, x.env.Core, cursor)
		if err != nil || len(page.Spaces) == 0 {
			return err
		}
		var refs []index.Ref
		for _, cursor.Space = range page.Spaces {
			refs = append(refs, index.Ref{Space: cursor.Space})
		}
		if legacy, err := index.ListSegments.Call(ctx, x.env.Core, refs); err != nil || len(legacy) > 0 {
			return cmp.Or(err, errors.New("search: the index of version 0.4.0 is still being replaced"))
		}
	}
}
