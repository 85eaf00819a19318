package search

import (
	"context"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// maxPreloadedBytes leaves room, so that older blocks do not evict newer ones.
	maxPreloadedBytes = maxCachedBytes * 7 / 8
	// revalidationInterval bounds how long the terms of a removed message stay in memory.
	revalidationInterval = 5 * time.Minute
	kanaPrefix           = "\xe3" // in UTF-8
)

// maintainCache runs in every content process, also in those that do not index.
func (c *blockCache) maintainCache(ctx context.Context) error {
	defer c.keys.wipeKey()
	c.preloadBlocks(ctx)
	for run.Sleep(ctx, revalidationInterval) {
		c.revalidateBlocks(ctx)
	}
	return nil
}

// preloadBlocks loads the newest blocks, and the dictionary if they have Japanese terms. It stops at
// a failure, because queries load what is missing.
func (c *blockCache) preloadBlocks(ctx context.Context) {
	defer c.preloaded.Store(true)
	key, err := c.keys.loadKey(ctx)
	if err != nil {
		return
	}
	recent, _ := index.ListRecentBlocks.Call(ctx, c.env.Core, struct{}{})
	size, japanese := 0, false
	for segments := range slices.Chunk(recent, segmentsPerLoad) {
		blocks, err := c.loadBlocks(ctx, key, segments)
		for _, b := range blocks {
			size += b.measureMemory()
			japanese = japanese || b.findSlots(terms.Condition{Operator: terms.HasPrefix, Term: kanaPrefix}) != index.Slots{}
		}
		if japanese {
			terms.LoadDictionary()
		}
		if err != nil || size > maxPreloadedBytes {
			return
		}
	}
}

// revalidateBlocks replaces or removes the cached blocks that the appliance no longer stores.
func (c *blockCache) revalidateBlocks(ctx context.Context) {
	key, err := c.keys.loadKey(ctx)
	if err != nil {
		return
	}
	for segments := range slices.Chunk(c.listSegments(), segmentsPerLoad) {
		blocks, _ := c.loadBlocks(ctx, key, segments) // the next round repeats it
		for i, b := range blocks {
			if b.outdated || b.stamp == 0 {
				c.removeBlock(segments[i].Ref)
			}
		}
	}
}
