package search

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/terms"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// fakeAppliance serves the stamps of segments, by their numbers.
type fakeAppliance struct {
	contentlink.Router
	stamps []int64
	reads  int
}

func (a *fakeAppliance) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	a.ServeHTTP(w, r)
	return w.Result(), nil
}

// newFilledCache returns a cache that has a block with the stamp 1 for each segment.
func newFilledCache(t *testing.T, a *fakeAppliance) *blockCache {
	c := &blockCache{env: content.Env{Core: a, Keys: &content.Keys{}}, entries: map[index.Ref]loadedBlock{}}
	c.keys.expires = time.Now().Add(time.Hour)
	for number := range a.stamps {
		b := must.Get(parseBlock(encodeTexts("secret")))(t)
		b.version = terms.Version
		c.putBlock(index.Ref{Number: int64(number)}, loadedBlock{block: b, stamp: 1})
	}
	index.ListRecentBlocks.Handle(&a.Router, func(context.Context, struct{}) ([]index.Segment, error) { return c.listSegments(), nil })
	index.ReadBlocks.Handle(&a.Router, func(_ context.Context, requests []index.BlockRequest) (blocks []index.Block, _ error) {
		for _, r := range requests {
			blocks = append(blocks, index.Block{Stamp: a.stamps[r.Number]})
		}
		a.reads += len(requests)
		return blocks, nil
	})
	return c
}

func TestSlowQueryIsPartialUntilPreloaded(t *testing.T) {
	a := &fakeAppliance{stamps: slices.Repeat([]int64{1}, segmentsPerLoad+1)}
	cache := newFilledCache(t, a)
	for _, partial := range []bool{true, false} {
		q := must.Get(parseQuery(cache.env, wire.Query{Text: "other"}))(t)
		q.started = time.Now().Add(-maxColdTime)
		scan := newBlockScan(q, cache, cache.listSegments())
		must.Succeed(t, scan.openSegments(t.Context()))
		if q.buildPage().Indexing != partial || (len(scan.unopened) == 0) != partial {
			t.Errorf("partial %t: got %+v with %d segments left", partial, q.buildPage(), len(scan.unopened))
		}
		a.reads = 0
		if cache.preloadBlocks(t.Context()); a.reads != len(a.stamps) {
			t.Errorf("%d of %d blocks were preloaded", a.reads, len(a.stamps))
		}
	}
}

func TestRemovedBlocksLeaveMemory(t *testing.T) {
	cache := newFilledCache(t, &fakeAppliance{stamps: []int64{1, 0, 2}}) // unchanged, deleted, stale
	cache.revalidateBlocks(t.Context())
	if kept := cache.getBlock(index.Ref{}); len(cache.entries) != 1 || kept.stamp != 1 || cache.bytes != kept.measureMemory() {
		t.Errorf("%d bytes remain, of %v", cache.bytes, cache.listSegments())
	}
}
