package sharedstate

import (
	"context"
	"encoding/hex"
	"errors"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

// replayPause follows a failed write, so that requests do not wait during an outage.
const replayPause = 5 * time.Second

// serviceWriteTimeout is how long a service waits to record a proof before it refuses the request.
const serviceWriteTimeout = 5 * time.Second

var errPaused = errors.New("sharedstate: the database failed recently")

// ReplayCache implements dpop.ReplayCache in a database.
type ReplayCache struct {
	db      *store.Store
	timeout time.Duration
	pause   time.Duration // after a failed write

	mu          sync.Mutex
	pausedUntil time.Time
}

// NewReplayCache returns a cache in db, which needs a Purger. The timeout bounds each write.
func NewReplayCache(db *store.Store, timeout time.Duration) *ReplayCache {
	return &ReplayCache{db: db, timeout: timeout, pause: replayPause}
}

// NewProofVerifier returns the verifier of a service whose instances share db and nonceKey. It has
// no alternative to the database, so one failed write does not pause the next. now may be nil.
func NewProofVerifier(db *store.Store, nonceKey []byte, now func() time.Time) *dpop.Verifier {
	return dpop.NewVerifier(dpop.Config{NonceOnly: true, NonceKey: nonceKey, Shared: &ReplayCache{db: db, timeout: serviceWriteTimeout}, Now: now})
}

// Add records a proof and reports whether it is new. It fails quickly if the database is unavailable.
func (c *ReplayCache) Add(proof [16]byte, expires time.Time) (added bool, err error) {
	c.mu.Lock()
	paused := time.Now().Before(c.pausedUntil)
	c.mu.Unlock()
	if paused {
		return false, errPaused
	}
	ctx, cancel := context.WithTimeout(context.Background(), c.timeout)
	defer cancel()
	err = c.db.Update(ctx, func(tx *store.Tx) (err error) {
		added, err = Add(tx, "proof/"+hex.EncodeToString(proof[:]), true, expires)
		return err
	})
	if err != nil {
		c.mu.Lock()
		c.pausedUntil = time.Now().Add(c.pause)
		c.mu.Unlock()
	}
	return added, err
}
