package turn

import (
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/turn/policy"
)

// maxSources is how many sources of requests are told apart.
const maxSources = 65536

// requestLimiter limits the rate of requests per source. A datagram over the limit is dropped, and
// the client retransmits it. Requests on streams are never retransmitted (RFC 8489 §6.2.2), so they
// wait instead. Streams have their own budgets, which spoofed datagrams cannot exhaust.
//
// Credentials count as invalid until they are verified. Verifying them beyond the budget for invalid ones
// would let a source guess faster, because a success response tells it the password.
type requestLimiter struct {
	rules   *atomic.Pointer[Rules]
	closing <-chan struct{}

	strangers *policy.Strangers // datagrams without credentials from sources without an allocation
	signed    *policy.Strangers // those with credentials; refunded if valid
	verified  *policy.Strangers // such refunds, which are bounded because a datagram can be replayed
	known     *policy.Strangers // datagrams from sources with an allocation
	guesses   *policy.Strangers // credentials on streams without an allocation; refunded if valid
	streams   *policy.Strangers // all requests on streams
}

func newRequestLimiter(rules *atomic.Pointer[Rules], closing <-chan struct{}) *requestLimiter {
	limits := rules.Load().Limits
	scaled := func(n float64) *policy.Strangers {
		return policy.NewStrangers(n*limits.SourceRequests, n*limits.Requests, maxSources)
	}
	return &requestLimiter{
		rules: rules, closing: closing,
		strangers: scaled(1), signed: scaled(1), verified: scaled(10), known: scaled(10), guesses: scaled(1), streams: scaled(10),
	}
}

// admit reports whether a request is to be served. On a stream it waits for at most idleLimit.
func (l *requestLimiter) admit(m *stun.Message, from source, held *allocation) bool {
	client := from.client.Addr()
	switch {
	case l.rules.Load().Sources.Allowed(client):
		return true
	case !from.stream && held != nil:
		return l.known.Take(client, time.Now())
	case !from.stream && m.Type.Method() != stun.MethodBinding && hasIntegrity(m):
		return l.signed.Take(client, time.Now())
	case !from.stream:
		return l.strangers.Take(client, time.Now())
	}
	deadline := time.Now().Add(idleLimit)
	return l.awaitBudget(l.streams, from, deadline) && (held != nil || !hasIntegrity(m) || l.awaitBudget(l.guesses, from, deadline))
}

// awaitBudget takes one request from a budget, unless the deadline passes or the stream closes first.
func (l *requestLimiter) awaitBudget(budget *policy.Strangers, from source, deadline time.Time) bool {
	var gone <-chan struct{}
	if st, ok := from.port.(*stream); ok {
		gone = st.counted.Done()
	}
	for backoff := (run.Backoff{Shortest: 10 * time.Millisecond, Longest: time.Second}); !budget.Take(from.client.Addr(), time.Now()); {
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-time.After(backoff.Next(0)):
		case <-gone:
			return false
		case <-l.closing:
			return false
		}
	}
	return true
}

// refund is called for a request with valid credentials.
func (l *requestLimiter) refund(from source, held *allocation) {
	switch client, now := from.client.Addr(), time.Now(); {
	case held != nil || l.rules.Load().Sources.Allowed(client):
	case from.stream:
		l.guesses.Refund(client, now)
	case l.verified.Take(client, now):
		l.signed.Refund(client, now)
	}
}

func hasIntegrity(m *stun.Message) bool {
	_, sha256 := m.Attr(stun.AttrMessageIntegritySHA256)
	return sha256 || m.HasIntegrity()
}
