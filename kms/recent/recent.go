// Package recent implements a cache of recently released keys, for when the database or the home
// KMS is unavailable. It makes no access decisions.
//
// Guarantees:
//   - A key is returned only to the caller it was released to, and only until its TTL ends.
//   - The cache is bounded, and zeroizes the copies that it drops.
//   - Revocation wins: the revoker calls Drop before and after the change, and a key read in
//     between is neither kept nor inserted later.
package recent

import (
	"hash/maphash"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/kms/wire"
)

// Cache remembers releases. All methods may be called from any goroutine.
type Cache struct {
	most   int
	window time.Duration
	seed   maphash.Seed

	mu      sync.Mutex
	entries map[Ticket]*cached
	order   []Ticket // as they came, some of them gone
	changes State
}

// Ticket is who was given what.
type Ticket struct{ Subject, Service, Via, Key string }

// State is what was taken away so far.
type State [256]uint64

type cached struct {
	key wire.Key // the cache's own
	at  time.Time
}

// New returns a cache of so many keys, none of which is given out after so long.
func New(most int, window time.Duration) *Cache {
	return &Cache{most: most, window: window, seed: maphash.MakeSeed(), entries: map[Ticket]*cached{}}
}

func (c *Cache) shard(resource string) *uint64 {
	return &c.changes[maphash.String(c.seed, resource)%uint64(len(c.changes))]
}

// State is to be asked for before a release is read, and handed to Put after it.
func (c *Cache) State() State {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.changes
}

// Put remembers a release, unless something was taken away since.
func (c *Cache) Put(t Ticket, key wire.Key, at time.Time, before *State) {
	resource := key.Resource.String()
	own, err := wire.NewMaterial(key.Material.Expose())
	if err != nil {
		return // a key without bytes
	}
	key.Material = own
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := maphash.String(c.seed, resource) % uint64(len(c.changes)); c.changes[i] != before[i] {
		own.Wipe()
		return
	}
	if old := c.entries[t]; old != nil {
		old.key.Wipe()
	} else {
		c.order = append(c.order, t)
	}
	c.entries[t] = &cached{key, at}
	for len(c.order) > c.most {
		c.remove(c.order[0])
		c.order = c.order[1:]
	}
}

func (c *Cache) remove(t Ticket) {
	if e := c.entries[t]; e != nil {
		e.key.Wipe()
		delete(c.entries, t)
	}
}

// Get returns a copy of what was released to the same caller within the window. What is dated later than now was read before the clock was set
// back: nobody knows how old it is.
func (c *Cache) Get(t Ticket, now time.Time) (wire.Key, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[t]
	if e == nil {
		return wire.Key{}, false
	}
	if age := now.Sub(e.at); age < 0 || age > c.window {
		c.remove(t)
		return wire.Key{}, false
	}
	key := e.key
	m, err := wire.NewMaterial(e.key.Material.Expose())
	key.Material = m
	return key, err == nil
}

// Drop forgets everything of a resource.
func (c *Cache) Drop(resource wire.URI) {
	c.mu.Lock()
	defer c.mu.Unlock()
	*c.shard(resource.String())++
	for t, e := range c.entries {
		if e.key.Resource == resource {
			c.remove(t)
		}
	}
	c.compact()
}

// DropServices forgets everything that a type of service was given.
func (c *Cache) DropServices(service string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.changes {
		c.changes[i]++
	}
	for t := range c.entries {
		if t.Service == service {
			c.remove(t)
		}
	}
	c.compact()
}

// compact keeps the order about as long as the entries are many.
func (c *Cache) compact() {
	if len(c.order) < 2*len(c.entries)+64 {
		return
	}
	kept := c.order[:0]
	for _, t := range c.order {
		if c.entries[t] != nil {
			kept = append(kept, t)
		}
	}
	c.order = kept
}

// Clear forgets everything, and has what is being read not put in any more.
func (c *Cache) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := range c.changes {
		c.changes[i]++
	}
	for t := range c.entries {
		c.remove(t)
	}
	c.order = nil
}

// Len returns how many keys it holds.
func (c *Cache) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.entries)
}
