package access

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	maxCached     = 20000 // rows in each generation
	lookupTimeout = 3 * time.Second
)

// cache is a node's copy of all revocations, and of the grants that it has used recently.
type cache struct {
	db Database

	refreshing sync.Mutex // held during refresh, which alone writes revision
	stale      bool       // guarded by refreshing

	mu            sync.Mutex
	revision      int64
	changes       int64 // of revision, which can repeat a value
	refreshedAt   time.Time
	revoked       map[string]bool
	recent, older map[string]row
}

// lookUp returns a grant. One that is not in the database counts as revoked.
func (c *cache) lookUp(ctx context.Context, id string) (row, error) {
	r, found, revision := c.findRow(id)
	if found {
		return r, nil
	}
	// A caller must not turn a refusal into an outage by canceling its request.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
	defer cancel()
	err := c.db.View(ctx, func(tx *store.Tx) (err error) {
		r, err = readRow(tx, id)
		return err
	})
	if errors.Is(err, grant.ErrNotFound) {
		r.ID, r.revoked = id, true
	} else if err != nil {
		return row{}, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.revision == revision { // otherwise the row may predate a change that was just applied
		c.keepRow(r)
	}
	return r, nil
}

func (c *cache) findRow(id string) (r row, found bool, revision int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.revoked[id] {
		return row{revoked: true}, true, c.revision
	}
	if r, found = c.recent[id]; !found {
		if r, found = c.older[id]; found {
			c.keepRow(r)
		}
	}
	return r, found, c.revision
}

// keepRow needs c.mu.
func (c *cache) keepRow(r row) {
	if c.recent == nil || len(c.recent) >= maxCached {
		c.recent, c.older = map[string]row{}, c.recent
	}
	c.recent[r.ID] = r
}

// refresh applies the revocations and transfers since the last call, and reports whether there were
// any. With complete, it reads all of them again, and so forgets the purged ones.
func (c *cache) refresh(ctx context.Context, db Database, complete bool) (changed bool, err error) {
	c.refreshing.Lock()
	defer c.refreshing.Unlock()
	var revision, since int64
	var rows []row
	// The rows may be newer than the revision. The next call then applies them again.
	if err := db.Poll(ctx, func(tx *store.Tx) (err error) {
		if err := tx.One(selectRevision, nil, &revision); err != nil {
			return err
		}
		if rows, since = nil, c.revision; complete || c.stale || revision < since {
			since = 0
		}
		if revision > since {
			rows, err = readRows(tx, selectChanged, since)
		}
		return err
	}); err != nil {
		return false, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stale || revision < c.revision { // the database has lost transactions
		c.recent, c.older = nil, nil
	}
	if since == 0 {
		clear(c.revoked)
	}
	for _, r := range rows {
		if r.revoked {
			c.revoked[r.ID] = true
			delete(c.recent, r.ID)
			delete(c.older, r.ID)
		} else {
			c.keepRow(r)
		}
	}
	if changed = c.stale || revision != c.revision; changed {
		c.changes++
	}
	c.revision, c.stale, c.refreshedAt = revision, false, time.Now()
	return changed, nil
}

// Refresh returns once the node knows every revocation that preceded the call.
func (s *Grants) Refresh(ctx context.Context) error {
	return s.refreshCache(ctx, s.cfg.Database, false)
}
