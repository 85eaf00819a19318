package turn

import (
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/policy"
)

// Wrong credentials on a stream are delayed to the rate limit; valid ones and allowed sources are not.
func TestStreamRequestsWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg := Config{Sources: policy.NewSources([]netip.Prefix{netip.MustParsePrefix("198.18.1.0/24")}, nil)}
		cfg.Limits.defaults()
		limiter := newLimiterFor(&cfg, nil)
		signed := parseSigned(t)
		for _, c := range []struct {
			client      string
			valid       bool
			least, most time.Duration
		}{
			{"198.18.2.1:1", false, 10 * time.Second, 11 * time.Second}, // a burst of 100, then 20 per second
			{"198.18.2.2:1", true, 0, 0},
			{"198.18.1.1:1", false, 0, 0},
		} {
			from, start := source{fiveTuple: fiveTuple{client: netip.MustParseAddrPort(c.client), stream: true}}, time.Now()
			for range 300 {
				if !limiter.admit(signed, from, nil, ownNonce) {
					t.Fatalf("%s: a request was dropped", c.client)
				}
				if c.valid {
					limiter.refund(from, nil, ownNonce)
				}
			}
			if took := time.Since(start); took < c.least || took > c.most {
				t.Errorf("%s: 300 requests took %s, want %s to %s", c.client, took, c.least, c.most)
			}
		}
	})
}

func TestARequestStopsWaitingWhenItsConnectionIsEvicted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cfg Config
		cfg.Limits.defaults()
		limiter := newLimiterFor(&cfg, nil)
		pipe, _ := net.Pipe()
		conn, _ := budget.New(1<<20, nil).Admit(pipe)
		from := source{fiveTuple: fiveTuple{client: netip.MustParseAddrPort("198.18.2.1:1"), stream: true}, port: &stream{counted: budget.Find(conn)}}
		var request stun.Message
		for start := time.Now(); time.Since(start) == 0; {
			limiter.admit(&request, from, nil, invalidNonce)
		}
		budget.Find(conn).Reset()
		start := time.Now()
		for range 100 {
			limiter.admit(&request, from, nil, invalidNonce)
		}
		if waited := time.Since(start); waited > 0 {
			t.Errorf("the requests of a closed connection waited %v", waited)
		}
	})
}

// An allocation over UDP takes one unauthenticated request, and replays of valid requests are bounded.
func TestValidDatagramsAreRefunded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cfg Config
		cfg.Limits.defaults()
		var plain, signed stun.Message
		allocate := stun.NewType(methodAllocate, stun.ClassRequest)
		if plain.Parse(newMessage(allocate, stun.TxID{})) != nil ||
			signed.Parse(newMessage(allocate, stun.TxID{}).add(stun.AttrMessageIntegrity, make([]byte, 20))) != nil {
			t.Fatal("the requests do not parse")
		}
		for valid, want := range map[bool]int{false: 100, true: 1100} {
			limiter, from := newLimiterFor(&cfg, nil), source{fiveTuple: fiveTuple{client: netip.MustParseAddrPort("198.18.2.1:1")}}
			challenged, served := 0, 0
			for range 2000 {
				if limiter.admit(&plain, from, nil, invalidNonce) {
					challenged++
				}
				if limiter.admit(&signed, from, nil, ownNonce) {
					if served++; valid {
						limiter.refund(from, nil, ownNonce)
					}
				}
			}
			if challenged != 100 || served != want {
				t.Errorf("valid=%t: %d challenged and %d served, want 100 and %d", valid, challenged, served, want)
			}
		}
	})
}

func newLimiterFor(cfg *Config, closing <-chan struct{}) *requestLimiter {
	rules := new(atomic.Pointer[Rules])
	rules.Store(&cfg.Rules)
	return newRequestLimiter(rules, closing)
}

// parseSigned returns an Allocate request that has a MESSAGE-INTEGRITY attribute.
func parseSigned(t *testing.T) *stun.Message {
	var m stun.Message
	if err := m.Parse(newMessage(stun.NewType(methodAllocate, stun.ClassRequest), stun.TxID{}).add(stun.AttrMessageIntegrity, make([]byte, 20))); err != nil {
		t.Fatal(err)
	}
	return &m
}

// Beyond its budget, no request of a source is verified, because a success would tell a guesser the password.
func TestInvalidCredentialsDelayOnlyNewAllocationsOfTheirSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cfg Config
		cfg.Limits.defaults()
		limiter, signed := newLimiterFor(&cfg, nil), parseSigned(t)
		at := func(client string) source {
			return source{fiveTuple: fiveTuple{client: netip.MustParseAddrPort(client)}}
		}
		for range 10000 {
			limiter.admit(signed, at("198.18.2.1:1"), nil, ownNonce)
		}
		if limiter.admit(signed, at("198.18.2.1:2"), nil, ownNonce) {
			t.Error("another port of the source may go on guessing")
		}
		if !limiter.admit(signed, at("198.18.2.1:2"), new(allocation), ownNonce) || !limiter.admit(signed, at("198.18.2.2:1"), nil, ownNonce) {
			t.Error("a client with an allocation, or another source, is refused")
		}
		if time.Sleep(time.Second); !limiter.admit(signed, at("198.18.2.1:2"), nil, ownNonce) {
			t.Error("the budget does not refill")
		}
	})
}

func TestValidRequestsOnAStreamAreLimited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var cfg Config
		cfg.Limits.defaults()
		limiter, signed := newLimiterFor(&cfg, nil), parseSigned(t)
		from, start := source{fiveTuple: fiveTuple{client: netip.MustParseAddrPort("198.18.2.1:1"), stream: true}}, time.Now()
		for range 3000 {
			if !limiter.admit(signed, from, nil, ownNonce) {
				t.Fatal("a request was dropped")
			}
			limiter.refund(from, nil, ownNonce)
		}
		if took := time.Since(start); took < 9*time.Second || took > 11*time.Second {
			t.Errorf("3000 requests took %s, want a burst of 1000 and then 200 a second", took)
		}
	})
}
