package ratelimit

import (
	"iter"
	"maps"
	"time"

	"golang.org/x/time/rate"
)

const (
	sweepInterval = time.Minute
	// fullSweepInterval bounds the sweeps that new keys can cause in a full table.
	fullSweepInterval = time.Second
)

// Keyed holds the state of a limit, of type V, for a bounded number of keys. It removes idle entries
// as new keys arrive. Set the exported fields before the first call. It is not safe for concurrent
// use, and a later call of Get or RemoveIdle may remove the entry that a call has returned.
type Keyed[K comparable, V any] struct {
	MaxKeys int
	New     func() *V
	// IsIdle reports whether an entry is equivalent to a new one.
	IsIdle func(entry *V, now time.Time) bool
	// CanEvict reports whether a full table may drop an entry for a new key. The caller must bound the
	// number of other entries: they can exceed MaxKeys. If it is nil, a full table refuses new keys.
	CanEvict func(entry *V) bool

	entries map[K]*V
	sweptAt time.Time
}

// NewBuckets returns a table of token buckets.
func NewBuckets[K comparable](maxKeys int, limit rate.Limit, burst int) *Keyed[K, rate.Limiter] {
	return &Keyed[K, rate.Limiter]{MaxKeys: maxKeys, New: func() *rate.Limiter { return rate.NewLimiter(limit, burst) }, IsIdle: IsRefilled}
}

// IsRefilled reports whether a token bucket holds its whole burst.
func IsRefilled(bucket *rate.Limiter, now time.Time) bool {
	return bucket.TokensAt(now) >= float64(bucket.Burst())
}

// Find returns the entry of a key, or nil if there is none.
func (k *Keyed[K, V]) Find(key K) *V { return k.entries[key] }

// Get returns the entry of a key, and creates it if necessary. It returns nil if the table is full
// and CanEvict is nil.
func (k *Keyed[K, V]) Get(key K, now time.Time) *V {
	if entry := k.entries[key]; entry != nil {
		return entry
	}
	if age := now.Sub(k.sweptAt); age >= sweepInterval || age >= fullSweepInterval && k.isFull() {
		k.RemoveIdle(now)
	}
	if k.isFull() {
		if k.CanEvict == nil {
			return nil
		}
		k.evictEntry()
	}
	if k.entries == nil {
		k.entries = map[K]*V{}
	}
	entry := k.New()
	k.entries[key] = entry
	return entry
}

// All returns the entries in no particular order.
func (k *Keyed[K, V]) All() iter.Seq2[K, *V] { return maps.All(k.entries) }

// Len returns the number of entries.
func (k *Keyed[K, V]) Len() int { return len(k.entries) }

// RemoveIdle removes the idle entries at once.
func (k *Keyed[K, V]) RemoveIdle(now time.Time) {
	maps.DeleteFunc(k.entries, func(_ K, entry *V) bool { return k.IsIdle(entry, now) })
	k.sweptAt = now
}

func (k *Keyed[K, V]) isFull() bool { return len(k.entries) >= k.MaxKeys }

// evictEntry chooses at random, so that a client cannot aim at its own entry.
func (k *Keyed[K, V]) evictEntry() {
	for key, entry := range k.entries {
		if k.CanEvict(entry) {
			delete(k.entries, key)
			return
		}
	}
}
