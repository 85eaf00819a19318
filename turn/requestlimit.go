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
//
// Forged datagrams must not use up a budget that a new allocation needs. So challenges are limited only for
// each source, and credentials share a budget only with those whose nonce shows the same about their source.
type requestLimiter struct {
	rules   *atomic.Pointer[Rules]
	closing <-chan struct{}

	strangers *policy.Strangers // datagrams without a valid nonce from sources without an allocation
	bindings  *policy.Bucket    // the Binding requests among them, of all sources
	signed    *policy.Strangers // those with an ownNonce; refunded if their credentials are valid
	foreign   *policy.Strangers // those with a foreignNonce; likewise
	verified  *policy.Strangers // such refunds, which are bounded because a datagram can be replayed
	known     *policy.Strangers // datagrams from sources with an allocation
	guesses   *policy.Strangers // credentials on streams without an allocation; refunded if valid
	streams   *policy.Strangers // all requests on streams
}

func newRequestLimiter(rules *atomic.Pointer[Rules], closing <-chan struct{}) *requestLimiter {
	limits := rules.Load().Limits
	if limits.SourceRequests < 0 {
		limits.Requests = 0 // no limit at all
	}
	scaled := func(n float64) *policy.Strangers {
		return policy.NewStrangers(n*limits.SourceRequests, n*limits.Requests, maxSources)
	}
	return &requestLimiter{
		rules: rules, closing: closing,
		strangers: policy.NewStrangers(limits.SourceRequests, 0, maxSources), bindings: policy.NewBucket(limits.Requests, limits.Requests),
		signed: scaled(1), foreign: scaled(1), verified: scaled(10), known: scaled(10), guesses: scaled(1), streams: scaled(10),
	}
}

// admit reports whether a request is to be served. On a stream it waits for at most idleLimit.
func (l *requestLimiter) admit(m *stun.Message, from source, held *allocation, nonce nonceKind) bool {
	client := from.client.Addr()
	switch {
	case l.rules.Load().Sources.Allowed(client):
		return true
	case !from.stream && held != nil:
		return l.known.Take(client, time.Now())
	case !from.stream && nonce != invalidNonce:
		return l.selectCredentialBudget(nonce).Take(client, time.Now())
	case !from.stream:
		return l.strangers.Take(client, time.Now()) && (m.Type.Method() != stun.MethodBinding || l.bindings.Take(1, time.Now()))
	}
	deadline := time.Now().Add(idleLimit)
	return l.awaitBudget(l.streams, from, deadline) && (held != nil || !hasIntegrity(m) || l.awaitBudget(l.guesses, from, deadline))
}

func (l *requestLimiter) selectCredentialBudget(nonce nonceKind) *policy.Strangers {
	if nonce == ownNonce {
		return l.signed
	}
	return l.foreign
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
func (l *requestLimiter) refund(from source, held *allocation, nonce nonceKind) {
	switch client, now := from.client.Addr(), time.Now(); {
	case held != nil || l.rules.Load().Sources.Allowed(client):
	case from.stream:
		l.guesses.Refund(client, now)
	case l.verified.Take(client, now):
		l.selectCredentialBudget(nonce).Refund(client, now)
	}
}

func hasIntegrity(m *stun.Message) bool {
	_, sha256 := m.Attr(stun.AttrMessageIntegritySHA256)
	return sha256 || m.HasIntegrity()
}
