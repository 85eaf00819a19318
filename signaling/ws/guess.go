package ws

import (
	"net/http"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/ratelimit"
	"github.com/sotto-edge/sotto/signaling/internal/frontend"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// A short code can be guessed: there are a thousand million of them. Wrong ones are counted, for each network and for all together: at one
// a second, day and night, somebody finds one of a hundred meetings once in four months. Who has too many wrong ones waits; links work
// all the while.
const (
	guessEvery    = 30 * time.Second // of one network, sustained
	guessBurst    = 10               // and at once
	guessAllEvery = time.Second      // of all together
	guessAllBurst = 300
	manyGuessers  = 4096 // when those are looked for of whom nothing need be known any more
)

type guesses struct {
	mu  sync.Mutex
	all *rate.Limiter
	of  map[netip.Prefix]*rate.Limiter
}

func newGuesses() *guesses {
	return &guesses{all: rate.NewLimiter(rate.Every(guessAllEvery), guessAllBurst), of: map[netip.Prefix]*rate.Limiter{}}
}

// limiter returns that of a network; nil: this machine, whose programs, or the proxy in front, count with all others only.
func (g *guesses) limiter(p netip.Prefix, now time.Time) *rate.Limiter {
	if !p.IsValid() {
		return nil
	}
	if len(g.of) >= manyGuessers {
		for p, l := range g.of {
			if l.TokensAt(now) >= guessBurst {
				delete(g.of, p)
			}
		}
	}
	if len(g.of) >= manyGuessers {
		return g.all // they are at it from everywhere
	}
	l := g.of[p]
	if l == nil {
		l = rate.NewLimiter(rate.Every(guessEvery), guessBurst)
		g.of[p] = l
	}
	return l
}

// allowed says whether a network may try a code; if not, after how long.
func (g *guesses) allowed(p netip.Prefix, now time.Time) (wait time.Duration, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.limiter(p, now); l != nil && l.TokensAt(now) < 1 {
		return guessEvery, false
	}
	return guessAllEvery, g.all.TokensAt(now) >= 1
}

// wrong counts a code that nobody has.
func (g *guesses) wrong(p netip.Prefix, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if l := g.limiter(p, now); l != nil && l != g.all {
		l.AllowN(now, 1)
	}
	g.all.AllowN(now, 1)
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
		if frontend.Status(err) == http.StatusNotFound {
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
