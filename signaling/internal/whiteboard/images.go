package whiteboard

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	maxDeletionBytes = 768
	policyLifetime   = 10 * time.Second
	policyTimeout    = 500 * time.Millisecond
)

// HasImageData reports whether an entry is a part of an image, and too large to be its deletion.
func HasImageData(e wire.WhiteboardEntry) bool {
	return strings.Contains(e.Element, ".") && len(e.Text)+len(e.Sealed) > maxDeletionBytes
}

// ImagePolicy caches whether a meeting may have images. It is safe for concurrent use.
type ImagePolicy struct {
	mu      sync.Mutex
	expires time.Time
	allowed bool
	err     error
}

// Check returns the latest result of read, which it calls at most once in policyLifetime.
func (p *ImagePolicy) Check(read func(context.Context) (bool, error)) (bool, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Now().After(p.expires) {
		ctx, cancel := context.WithTimeout(context.Background(), policyTimeout)
		defer cancel()
		p.allowed, p.err = read(ctx)
		p.expires = time.Now().Add(policyLifetime)
	}
	return p.allowed && p.err == nil, p.err
}
