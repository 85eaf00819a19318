package budget

import (
	"context"
	"net/netip"
	"sync/atomic"
)

// Request is the place of an HTTP request in a budget. The HTTP server puts it in the context.
type Request struct {
	Account *Account
	// Conn carries the request. A WebSocket handler settles and releases it.
	Conn *Conn
	// Source is the client's, also behind a trusted proxy.
	Source netip.Prefix

	released atomic.Bool
}

type requestKey struct{}

// NewContext returns a context that carries r.
func NewContext(ctx context.Context, r *Request) context.Context {
	return context.WithValue(ctx, requestKey{}, r)
}

// FromContext returns the Request of an HTTP handler's context. Outside a budget, it counts nothing.
func FromContext(ctx context.Context) *Request {
	if r, ok := ctx.Value(requestKey{}).(*Request); ok {
		return r
	}
	return new(Request)
}

// Release takes an HTTP request and its connection out of the budget, because the request has shown a
// credential. The connection's later requests are counted until they show one too.
func Release(ctx context.Context) {
	r := FromContext(ctx)
	r.released.Store(true)
	r.Account.accept()
	r.Conn.Release()
}

// IsReleased reports whether the request has shown a credential.
func (r *Request) IsReleased() bool { return r.released.Load() }
