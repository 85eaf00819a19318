package httpserver

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

const (
	// requestCost is the goroutine and the buffers of a request, and fieldCost what a header field
	// needs beyond its text.
	requestCost = 24 << 10
	fieldCost   = 128
	// unsentCost is what the kernel queues for a connection that is not read.
	unsentCost = 96 << 10
	// lastWriteTimeout bounds what an evicted request still sends.
	lastWriteTimeout = time.Second
)

var errEvicted = errors.New("the server's memory for requests without a credential is full")

// past is a deadline that has passed.
var past = time.Unix(1, 0)

type connKey struct{}

func storeConn(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, c)
}

// settleConn is part of the ConnState hook. In HTTP/2, a connection is active while it has any stream.
func settleConn(c net.Conn, state http.ConnState) {
	switch counted := budget.Find(c); state {
	case http.StateActive:
		counted.Settle()
	case http.StateIdle:
		refundStreams(c, maxStreams)
		counted.Settle()
		counted.NoteIdle()
	}
}

// meter charges a request to the budget of its connection. Outside a budget it counts nothing.
type meter struct {
	budget.Request
	evicted atomic.Bool
	writing atomic.Bool

	// The body and the response may be used by different goroutines.
	read, written int
	longestWrite  int
}

// openAccount reports false if there is no room for the request.
func (w *response) openAccount(r *http.Request) bool {
	m := &w.meter
	conn, _ := r.Context().Value(connKey{}).(net.Conn)
	m.Conn, m.Source = budget.Find(conn), ratelimit.SourceOf(r.RemoteAddr)
	m.Conn.NoteProgress()
	refundStreams(conn, 1)
	m.Account = m.Conn.OpenAccount(m.Source, w.evict)
	cost := requestCost + budget.InputFactor*len(r.RequestURI)
	for name, values := range r.Header {
		for _, value := range values {
			cost += fieldCost + len(name) + len(value)
		}
	}
	return m.Account.Charge(cost)
}

// evict ends the request. It spares a connection that has shown a credential or is a proxy's, because
// that carries other requests, and a proxy takes a reset for a failed server. The exception is an HTTP/1
// response that is being written, which an orderly close would leave in the kernel.
func (w *response) evict() {
	w.meter.evicted.Store(true)
	if w.meter.Conn.IsCounted() || !w.http2 && w.meter.writing.Load() {
		w.meter.Conn.Reset()
		return
	}
	go func() { // the charge may come from a read that Hijack waits for
		w.setDeadline(w.control.SetReadDeadline, past)
		if w.http2 {
			w.setDeadline(w.control.SetWriteDeadline, past)
		}
	}()
}

// complete ends the response after its handler has returned.
func (w *response) complete() {
	w.mu.Lock()
	hijacked := w.released
	w.mu.Unlock()
	if hijacked {
		return
	}
	m := &w.meter
	if w.http2 && m.Account != nil && !m.IsReleased() {
		w.Flush() // the last bytes wait for the client's window, and must do so in the budget
	}
	m.Account.Release()
	if m.Account.IsEvicted() {
		w.mu.Lock()
		w.released = true // evict leaves the deadlines alone from now on
		w.mu.Unlock()
		w.refuse()
		return
	}
	_ = w.sendHeader() // fails only after an eviction
}

// refuse ends an evicted request so that no client or cache takes its response for complete. An HTTP/1
// connection is not used again, because the eviction has canceled its context.
func (w *response) refuse() {
	if w.http2 {
		panic(http.ErrAbortHandler)
	}
	_, _ = w.control.SetReadDeadline(past), w.control.SetWriteDeadline(time.Now().Add(lastWriteTimeout))
	if w.headerSent {
		if w.meter.written < budget.ProgressBytes { // a longer response has sent its header
			_ = w.control.Flush() // a proxy takes a reset before the header for a failed server
		}
		w.meter.Conn.Reset()
		return
	}
	clear(w.Header())
	w.Header().Set("Connection", "close")
	w.Header().Set("Retry-After", "1")
	http.Error(w.ResponseWriter, errEvicted.Error(), http.StatusTooManyRequests)
}

// chargeRead assumes that the handler keeps what it reads.
func (m *meter) chargeRead(n int) {
	if added := min(n, budget.MaxInput-m.read); added > 0 {
		m.Account.Charge(budget.InputFactor * added)
	}
	m.advance(&m.read, n)
}

// chargeWrite counts the handler's buffer, and as much again for what fills it, such as a decompressor.
// A proxy's connection is in no budget, so a long response pays for its queue.
func (m *meter) chargeWrite(n int) {
	if m.written < budget.ProgressBytes && m.written+n >= budget.ProgressBytes && !m.Conn.IsCounted() {
		m.Account.Charge(unsentCost)
	}
	if n = min(n, budget.MaxInput); n > m.longestWrite {
		m.Account.Charge(2 * (n - m.longestWrite))
		m.longestWrite = n
	}
}

func (m *meter) advance(total *int, n int) {
	if (*total+n)/budget.ProgressBytes > *total/budget.ProgressBytes {
		m.Account.NoteProgress()
	}
	*total += n
}

// handOver charges a hijacked connection to the request's client.
func (m *meter) handOver() {
	m.Account.Release()
	if !m.IsReleased() {
		m.Conn.Reopen(m.Source)
	}
}

// Wrap returns a listener that takes the connections of trusted proxies out of their budget. Handler
// charges each of their requests to its client.
func (p *Proxies) Wrap(l net.Listener) net.Listener { return proxyListener{l, p.Trusted} }

type proxyListener struct {
	net.Listener
	trusted Networks
}

// Accept implements net.Listener.
func (l proxyListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if peer, ok := c.RemoteAddr().(*net.TCPAddr); ok && l.trusted.Contains(peer.AddrPort().Addr()) {
		counted := budget.Find(c)
		counted.LimitUnsent() // an unread response then blocks its handler, which is counted
		counted.Release()
	}
	return c, nil
}
