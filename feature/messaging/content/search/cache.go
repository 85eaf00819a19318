package search

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/index"
)

const maxCachedBytes = 512 << 20

// blockCache keeps the latest decrypted block of each segment. It is safe for concurrent use.
type blockCache struct {
	env       content.Env
	keys      indexKeyCache
	preloaded atomic.Bool // preloadBlocks has ended

	mu      sync.Mutex
	entries map[index.Ref]loadedBlock
	bytes   int
}

// loadedBlock is a block with the stamp of its segment.
type loadedBlock struct {
	*block
	stamp int64
	// outdated means that the segment has no usable data. The block is then an earlier one, or empty.
	outdated   bool
	unreadable bool // it has data that cannot be decrypted or authenticated
}

func (b loadedBlock) measureMemory() int {
	if b.block == nil {
		return 0
	}
	return 256 + len(b.slots) + cap(b.entries) + 4*cap(b.offsets)
}

// getBlock returns an empty block with the stamp 0 if none is cached.
func (c *blockCache) getBlock(ref index.Ref) loadedBlock {
	c.mu.Lock()
	defer c.mu.Unlock()
	if entry, cached := c.entries[ref]; cached {
		return entry
	}
	return loadedBlock{block: &block{}}
}

func (c *blockCache) putBlock(ref index.Ref, entry loadedBlock) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes += entry.measureMemory() - c.entries[ref].measureMemory()
	c.entries[ref] = entry
	for victim, evicted := range c.entries { // in random order, which suits queries that scan everything
		if c.bytes <= maxCachedBytes {
			break
		}
		c.bytes -= evicted.measureMemory()
		delete(c.entries, victim)
	}
}

func (c *blockCache) removeBlock(ref index.Ref) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.bytes -= c.entries[ref].measureMemory()
	delete(c.entries, ref)
}

// listSegments returns the cached segments, without their stamps.
func (c *blockCache) listSegments() (segments []index.Segment) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ref := range c.entries {
		segments = append(segments, index.Segment{Ref: ref})
	}
	return segments
}

// loadBlocks returns the block of each segment. It asks the appliance for those whose stamp is 0 or
// differs from the cached one.
func (c *blockCache) loadBlocks(ctx context.Context, key indexKey, segments []index.Segment) ([]loadedBlock, error) {
	loaded := make([]loadedBlock, len(segments))
	var requests []index.BlockRequest
	var targets []*loadedBlock
	for i, s := range segments {
		if loaded[i] = c.getBlock(s.Ref); key.enforced && !key.isAuthentic(loaded[i].block) {
			c.removeBlock(s.Ref)
			loaded[i] = loadedBlock{block: &block{}}
		}
		if s.Stamp == 0 || s.Stamp != loaded[i].stamp {
			requests, targets = append(requests, index.BlockRequest{Ref: s.Ref, Cached: loaded[i].stamp}), append(targets, &loaded[i])
		}
	}
	for len(requests) > 0 {
		stored, err := index.ReadBlocks.Call(ctx, c.env.Core, requests)
		if err != nil || len(stored) == 0 || len(stored) > len(requests) {
			return nil, checkAnswers(len(stored), len(requests), err)
		}
		keys := make([]string, len(stored))
		for i, s := range stored {
			keys[i] = s.Key
		}
		c.env.Keys.PrefetchKeys(ctx, keys)
		for i, s := range stored {
			if *targets[i], err = c.refreshBlock(ctx, key, requests[i].Ref, *targets[i], s); err != nil {
				return nil, err
			}
		}
		requests, targets = requests[len(stored):], targets[len(stored):]
	}
	return loaded, nil
}

func (c *blockCache) refreshBlock(ctx context.Context, key indexKey, ref index.Ref, cached loadedBlock, stored index.Block) (loadedBlock, error) {
	if stored.Stamp == cached.stamp {
		return cached, nil
	}
	fresh := loadedBlock{block: &block{}, stamp: stored.Stamp}
	if stored.Stamp != 0 {
		spaceKey, err := c.env.Keys.SpaceKey(ctx, ref.Space, stored.Key)
		defer clear(spaceKey)
		if err == nil {
			fresh.block, err = decryptBlock(ref, key, spaceKey, stored.Data)
		}
		if errors.Is(err, content.ErrUnreadable) {
			return loadedBlock{block: cached.block, stamp: stored.Stamp, outdated: true, unreadable: stored.Key != ""}, nil
		} else if err != nil {
			return fresh, err
		}
		fresh.version = stored.Version
	}
	c.putBlock(ref, fresh)
	return fresh, nil
}
