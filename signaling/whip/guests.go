package whip

import (
	"net/netip"
	"time"

	"golang.org/x/time/rate"
)

// guests counts what addresses do. It is under the Handler's lock.
type guests struct {
	cfg Config
	all map[netip.Prefix]*guest
}

type guest struct {
	sessions int
	offers   *rate.Limiter
	requests *rate.Limiter // to session URLs
}

// manyGuests is when those are looked for of whom nothing need be known any more.
const manyGuests = 1024

func (g *guests) init(cfg Config) { g.cfg, g.all = cfg, map[netip.Prefix]*guest{} }

// offer says whether an address may make an offer now, and if not, after how long.
func (g *guests) offer(p netip.Prefix, now time.Time) (wait time.Duration, ok bool) {
	if !p.IsValid() {
		return 0, true
	}
	g.forgetIdle(now)
	if !g.findOrAdd(p).offers.AllowN(now, 1) {
		return time.Duration(float64(time.Second) / g.cfg.OffersPerSecond), false
	}
	return 0, true
}

// requestsPerOffer is the ratio of the limit for session URLs to that for offers.
const requestsPerOffer = 10

// request reports whether an address may make a request to a session URL now (RFC 9725 §5).
func (g *guests) request(p netip.Prefix, now time.Time) bool {
	if !p.IsValid() {
		return true
	}
	g.forgetIdle(now)
	return g.findOrAdd(p).requests.AllowN(now, 1)
}

// forgetIdle deletes the addresses without sessions or recent requests, once there are many.
func (g *guests) forgetIdle(now time.Time) {
	if len(g.all) < manyGuests {
		return
	}
	isFull := func(l *rate.Limiter) bool { return l.TokensAt(now) >= float64(l.Burst()) }
	for p, x := range g.all {
		if x.sessions == 0 && isFull(x.offers) && isFull(x.requests) {
			delete(g.all, p)
		}
	}
}

func (g *guests) findOrAdd(p netip.Prefix) *guest {
	if g.all[p] == nil {
		g.all[p] = &guest{
			offers:   rate.NewLimiter(rate.Limit(g.cfg.OffersPerSecond), g.cfg.OfferBurst),
			requests: rate.NewLimiter(rate.Limit(requestsPerOffer*g.cfg.OffersPerSecond), requestsPerOffer*g.cfg.OfferBurst),
		}
	}
	return g.all[p]
}

// adopt counts a session that another node admitted.
func (g *guests) adopt(p netip.Prefix) {
	if p.IsValid() {
		g.findOrAdd(p).sessions++
	}
}

// enter counts a session more, unless there are too many.
func (g *guests) enter(p netip.Prefix) bool {
	x := g.all[p]
	if x == nil {
		return true // this machine
	}
	if x.sessions >= g.cfg.PerAddress {
		return false
	}
	x.sessions++
	return true
}

// leave counts one less.
func (g *guests) leave(p netip.Prefix) {
	if x := g.all[p]; x != nil {
		x.sessions--
	}
}
