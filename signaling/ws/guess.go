package ws

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A short code has nine digits and can be guessed, so wrong codes are limited for each source and in
// total. At one guess per second, finding one of a hundred meetings takes four months. Meeting links
// are not affected.
const (
	guessEvery     = 30 * time.Second // for one source
	guessBurst     = 10
	guessSiteEvery = 3 * time.Second // for an IPv6 /48, whose sources could otherwise use up the total
	guessSiteBurst = 100
	guessAllEvery  = time.Second // for all sources together
	guessAllBurst  = 300
	maxGuessers    = 4096
	// A wrong code counts once in this time. Repeating it gains a guesser nothing, and is what the
	// holders of an old invitation do.
	guessMemory   = time.Hour
	maxWrongCodes = 4096
)

// guesses limits wrong codes. Only the total applies to loopback, from where a reverse proxy
// connects, and to the sources for which the table is too small.
type guesses struct {
	mu      sync.Mutex
	all     *rate.Limiter
	sources *ratelimit.Keyed[netip.Prefix, rate.Limiter]
	sites   *ratelimit.Keyed[netip.Prefix, rate.Limiter]
	codes   *ratelimit.Keyed[string, time.Time] // when a wrong code counts again
}

func newGuesses() *guesses {
	return &guesses{
		all:     rate.NewLimiter(rate.Every(guessAllEvery), guessAllBurst),
		sources: ratelimit.NewBuckets[netip.Prefix](maxGuessers, rate.Every(guessEvery), guessBurst),
		sites:   ratelimit.NewBuckets[netip.Prefix](maxGuessers, rate.Every(guessSiteEvery), guessSiteBurst),
		codes: &ratelimit.Keyed[string, time.Time]{
			MaxKeys: maxWrongCodes, New: func() *time.Time { return new(time.Time) }, IsIdle: (*time.Time).Before,
		},
	}
}

// allowed reports whether a source may try a code, and if not, how long it must wait.
func (g *guesses) allowed(p netip.Prefix, now time.Time) (wait time.Duration, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if bucket := g.sources.Find(p); bucket != nil && bucket.TokensAt(now) < 1 {
		return guessEvery, false
	}
	if bucket := g.sites.Find(ratelimit.SiteOf(p)); bucket != nil && bucket.TokensAt(now) < 1 {
		return guessSiteEvery, false
	}
	return guessAllEvery, g.all.TokensAt(now) >= 1
}

// rememberCode records a wrong code, and reports whether it counts as a guess.
func (g *guesses) rememberCode(typed string, now time.Time) bool {
	code, _ := id.ParseCode(typed) // the service has accepted its syntax
	g.mu.Lock()
	defer g.mu.Unlock()
	countsAt := g.codes.Get(code, now)
	if countsAt == nil {
		return true
	} else if now.Before(*countsAt) {
		return false
	}
	*countsAt = now.Add(guessMemory)
	return true
}

// wrong counts a code that belongs to no meeting.
func (g *guesses) wrong(p netip.Prefix, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.all.AllowN(now, 1)
	chargeGuess(g.sources, p, now)
	chargeGuess(g.sites, ratelimit.SiteOf(p), now)
}

func chargeGuess(buckets *ratelimit.Keyed[netip.Prefix, rate.Limiter], p netip.Prefix, now time.Time) {
	if !p.IsValid() {
		return
	}
	if bucket := buckets.Get(p, now); bucket != nil {
		bucket.AllowN(now, 1)
	}
}

func (h *Handler) findRoom(w http.ResponseWriter, r *http.Request) {
	var body wire.FindRequest
	if !h.body(w, r, &body) {
		return
	}
	from := ratelimit.SourceOf(r.RemoteAddr)
	if wait, ok := h.guesses.allowed(from, time.Now()); !ok {
		refuse(w, http.StatusTooManyRequests, &wire.Error{
			Code: wire.RateLimited, Message: "too many invalid meeting codes", Hint: "try again later, or use the meeting link", RetryAfterMs: int(wait / time.Millisecond),
		})
		return
	}
	found, err := h.svc.FindRoom(r.Context(), body)
	if err != nil {
		if frontend.Status(err) == http.StatusNotFound && h.guesses.rememberCode(body.Code, time.Now()) {
			h.guesses.wrong(from, time.Now())
			if h.cfg.Cluster != nil {
				h.cfg.Cluster.ReportGuess(r.Context(), r.RemoteAddr)
			}
		}
		refuse(w, frontend.Status(err), err)
		return
	}
	respond(w, http.StatusOK, found)
}
