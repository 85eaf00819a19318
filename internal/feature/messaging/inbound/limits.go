package inbound

import (
	"crypto/sha256"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	webhookRate  = 1 // requests per second
	webhookBurst = 60
	// The limits of an address apply to URLs that have not been accepted yet. They are above those of a
	// webhook, so that a sender's deleted webhook does not block its new one.
	addressRate  = 5
	addressBurst = 2 * webhookBurst

	maxTracked = 50_000 // entries of each table
)

// urlDigest stands for a credential in the tables, which therefore hold no secret.
type urlDigest [sha256.Size]byte

func hashCredential(c credential) urlDigest { return sha256.Sum256(append(c.space[:], c.secret...)) }

// limits bounds the requests of each webhook, and the guesses of each address.
type limits struct {
	mu        sync.Mutex
	webhooks  *ratelimit.Keyed[urlDigest, rate.Limiter]
	addresses *ratelimit.Keyed[netip.Prefix, rate.Limiter]
	accepted  map[urlDigest]bool
}

func newLimits() *limits {
	l := &limits{
		webhooks:  ratelimit.NewBuckets[urlDigest](maxTracked, webhookRate, webhookBurst),
		addresses: ratelimit.NewBuckets[netip.Prefix](maxTracked, addressRate, addressBurst),
		accepted:  map[urlDigest]bool{},
	}
	always := func(*rate.Limiter) bool { return true } // a flood must not lock out valid webhooks
	l.webhooks.CanEvict, l.addresses.CanEvict = always, always
	return l
}

func (l *limits) allowRequest(url urlDigest, address netip.Prefix, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if bucket := l.webhooks.Find(url); bucket != nil && bucket.TokensAt(now) < 1 {
		return false
	}
	return (l.accepted[url] || l.addresses.Get(address, now).AllowN(now, 1)) && l.webhooks.Get(url, now).AllowN(now, 1)
}

// markAccepted exempts a URL from the limits of addresses.
func (l *limits) markAccepted(url urlDigest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.accepted) >= maxTracked {
		clear(l.accepted)
	}
	l.accepted[url] = true
}
