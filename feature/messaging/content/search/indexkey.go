package search

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/index"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

const (
	tagBytes = sha256.Size
	// maxUpgradeTime ends the use of unauthenticated blocks even if the appliance stalls their rebuild.
	maxUpgradeTime = 7 * 24 * time.Hour
	// The key is fetched again because another process may enforce it, and a restored KMS may replace it.
	pendingKeyLifetime  = 5 * time.Second
	enforcedKeyLifetime = 5 * time.Minute
)

// indexKey authenticates blocks.
type indexKey struct {
	secret   [32]byte
	id       int64 // its creation time
	enforced bool
}

func (k indexKey) computeTag(ref index.Ref, body []byte) []byte {
	mac := hmac.New(sha256.New, k.secret[:])
	fmt.Fprintf(mac, "sotto messaging 1 index tag %s %d\x00", ref.Space, ref.Number)
	mac.Write(body)
	return mac.Sum(nil)
}

// writeTag fills the end of a block's padding.
func (k indexKey) writeTag(ref index.Ref, plaintext []byte) {
	end := len(plaintext) - tagBytes
	copy(plaintext[end:], k.computeTag(ref, plaintext[:end]))
}

func (k indexKey) verifyTag(ref index.Ref, plaintext []byte) bool {
	end := len(plaintext) - tagBytes
	return end >= 0 && hmac.Equal(plaintext[end:], k.computeTag(ref, plaintext[:end]))
}

// isAuthentic reports whether a block may be extended. The block of a segment without data is.
func (k indexKey) isAuthentic(b *block) bool { return b.keyID == k.id || b.entries == nil }

// indexKeyCache holds the index key of the KMS. It is safe for concurrent use.
type indexKeyCache struct {
	fetch func(ctx context.Context, enforce bool) (kmswire.Key, bool, error)

	mu      sync.Mutex
	key     indexKey
	expires time.Time
}

func (c *indexKeyCache) loadKey(ctx context.Context) (_ indexKey, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().After(c.expires) {
		err = c.refreshKey(ctx, false)
	}
	return c.key, err
}

// enforceKey makes all processes refuse unauthenticated blocks from now on.
func (c *indexKeyCache) enforceKey(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.refreshKey(ctx, true)
}

func (c *indexKeyCache) refreshKey(ctx context.Context, enforce bool) error {
	key, enforced, err := c.fetch(ctx, enforce)
	defer key.Wipe()
	if err != nil {
		return fmt.Errorf("search: fetch the index key: %w", err)
	}
	c.key = indexKey{id: key.Created.UnixMicro(), enforced: enforced || time.Since(key.Created) > maxUpgradeTime}
	copy(c.key.secret[:], key.Material.Expose())
	if c.expires = time.Now().Add(pendingKeyLifetime); c.key.enforced {
		c.expires = time.Now().Add(enforcedKeyLifetime)
	}
	return nil
}

func (c *indexKeyCache) wipeKey() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.key, c.expires = indexKey{}, time.Time{}
}
