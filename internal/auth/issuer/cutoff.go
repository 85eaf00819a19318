package issuer

import (
	"context"
	"errors"
	"sync"
)

// ErrCutOff refuses what needs the issuer while the verifier's site is cut off from it.
var ErrCutOff = errors.New("issuer: this site is cut off from the identity service")

// contact is a Follower's view of the link to its issuer.
type contact struct {
	mu         sync.Mutex
	isCutOff   bool
	requests   context.Context // ends at the next interruption
	endPending context.CancelFunc
}

// bindContext returns a context that also ends at the next interruption.
func (c *contact) bindContext(ctx context.Context) (context.Context, context.CancelFunc) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.requests == nil {
		c.requests, c.endPending = context.WithCancel(context.Background())
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(c.requests, cancel)
	return ctx, func() { stop(); cancel() }
}

func (c *contact) setCutOff(isCutOff bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isCutOff = isCutOff
}

// NoteCutOff tells the follower that its site has lost its link.
func (f *Follower) NoteCutOff() {
	f.contact.setCutOff(true)
	f.Reconnect()
}

// Reconnect abandons the pending requests, which may wait on dead connections, and polls at once.
func (f *Follower) Reconnect() {
	f.contact.mu.Lock()
	defer f.contact.mu.Unlock()
	if f.contact.requests != nil {
		f.contact.endPending()
		f.contact.requests = nil
	}
}

// IsCutOff is true from NoteCutOff until the follower has applied the revocations that it missed.
func (f *Follower) IsCutOff() bool {
	f.contact.mu.Lock()
	defer f.contact.mu.Unlock()
	return f.contact.isCutOff
}
