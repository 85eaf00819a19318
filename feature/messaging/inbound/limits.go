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
	webhookRate  = 1   // requests per second
	webhookBurst = 300 // an outage fires many alerts at once
	// The limits of an address apply to URLs that have not been accepted yet. They are above those of a
	// webhook, so that a sender's deleted webhook does not block its new one.
	addressRate  = 5
	addressBurst = 2 * webhookBurst

	noticeInterval = time.Hour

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
	accepted  map[urlDigest]time.Time // when the space may next be told of a refusal
}

func newLimits() *limits {
	l := &limits{
		webhooks:  ratelimit.NewBuckets[urlDigest](maxTracked, webhookRate, webhookBurst),
		addresses: ratelimit.NewBuckets[netip.Prefix](maxTracked, addressRate, addressBurst),
		accepted:  map[urlDigest]time.Time{},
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
	_, accepted := l.accepted[url]
	return (accepted || l.addresses.Get(address, now).AllowN(now, 1)) && l.webhooks.Get(url, now).AllowN(now, 1)
}

// chargeMessage counts a further message of an allowed request. Later requests pay any debt.
func (l *limits) chargeMessage(url urlDigest, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.webhooks.Get(url, now).ReserveN(now, 1)
}

// markAccepted exempts a URL from the limits of addresses.
func (l *limits) markAccepted(url urlDigest) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.accepted) >= maxTracked {
		clear(l.accepted)
	}
	if _, accepted := l.accepted[url]; !accepted {
		l.accepted[url] = time.Time{}
	}
}

// claimNotice reports whether to tell the space of an accepted URL about a refusal. The claim lasts for
// one attempt, unless postponeNotice extends it.
func (l *limits) claimNotice(url urlDigest, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if next, accepted := l.accepted[url]; !accepted || now.Before(next) {
		return false
	}
	l.accepted[url] = now.Add(requestTimeout)
	return true
}

func (l *limits) postponeNotice(url urlDigest, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted[url] = now.Add(noticeInterval)
}
