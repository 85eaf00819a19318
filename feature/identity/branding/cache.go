package branding

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/rpc"
)

// PublicPattern is the appliance's route for a Cache.
const PublicPattern = "GET /api/v1/branding"

const (
	cacheLifetime = 2 * time.Second
	fetchTimeout  = time.Second
)

// Cache serves the branding of the appliance's organization to guests. It keeps the last one while the
// identity service is unavailable.
type Cache struct {
	identity *http.Client
	domain   string

	mu       sync.Mutex
	document []byte
	etag     string
	fetched  time.Time
}

// NewCache returns a Cache.
func NewCache(identity *http.Client, domain string) *Cache {
	return &Cache{identity: identity, domain: domain, document: []byte("{}"), etag: `"none"`}
}

// ServeHTTP implements http.Handler.
func (c *Cache) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	document, etag := c.loadDocument(context.WithoutCancel(r.Context()))
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-cache")
	w.Header().Set("ETag", etag)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(document))
}

func (c *Cache) loadDocument(ctx context.Context) (document []byte, etag string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.fetched) > cacheLifetime {
		var b Branding
		client := rpc.Client{Send: c.identity.Do, Timeout: fetchTimeout, MaxResponseBytes: 2 * maxLogoBytes}
		if client.Call(ctx, http.MethodGet, "http://identity"+Path+"?domain="+c.domain, nil, &b) == nil {
			c.document, _ = json.Marshal(b) // cannot fail
			c.etag = fmt.Sprintf(`"%x"`, sha256.Sum256(c.document))
		}
		c.fetched = time.Now()
	}
	return c.document, c.etag
}
