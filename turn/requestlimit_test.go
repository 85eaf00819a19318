package turn

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/stun"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Wrong credentials on a stream are delayed to the rate limit; valid ones and allowed sources are not.
func TestStreamRequestsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Sources: policy.NewSources([]netip.Prefix{netip.MustParsePrefix("198.18.1.0/24")}, nil)}
		cfg.Limits.defaults()
		limiter := newRequestLimiter(&cfg, nil)
		var signed stun.Message
		request := newMessage(stun.NewType(methodAllocate, stun.ClassRequest), stun.TxID{}).add(stun.AttrMessageIntegrity, make([]byte, 20))
		if err := signed.Parse(request); err != nil {
			t.Fatal(err)
		}
		for _, c := range []struct {
			client      string
			valid       bool
			least, most time.Duration
		}{
			{"198.18.2.1:1", false, 10 * time.Second, 11 * time.Second}, // a burst of 100, then 20 per second
			{"198.18.2.2:1", true, 0, 0},
			{"198.18.1.1:1", false, 0, 0},
		} {
			from, start := source{key: key{client: netip.MustParseAddrPort(c.client), stream: true}}, time.Now()
			for range 300 {
				if !limiter.admit(&signed, from, nil) {
					t.Fatalf("%s: a request was dropped", c.client)
				}
				if c.valid {
					limiter.refund(from, nil)
				}
			}
			if took := time.Since(start); took < c.least || took > c.most {
				t.Errorf("%s: 300 requests took %s, want %s to %s", c.client, took, c.least, c.most)
			}
		}
	})
}
