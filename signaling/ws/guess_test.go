package ws

import (
	"fmt"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

func TestOneSiteCannotUseUpAllGuesses(t *testing.T) {
	g, now := newGuesses(), time.Now()
	for i := range 10_000 {
		now = now.Add(100 * time.Millisecond)
		from := ratelimit.SourceOf(fmt.Sprintf("[2001:db8:1:%x::1]:1", i))
		if _, ok := g.allowed(from, now); ok {
			g.wrong(from, now)
		}
		if _, ok := g.allowed(ratelimit.SourceOf("[2001:db8:2::1]:1"), now); !ok {
			t.Fatalf("another site is refused after %d guesses", i)
		}
	}
}
