// Package dial opens the connections of the clients, to whichever address of a server answers first.
package dial

import (
	"cmp"
	"context"
	"crypto/tls"
	"net"
	"sync/atomic"
	"time"
)

// addressStagger is the connection attempt delay of RFC 8305 §5.
const addressStagger = 200 * time.Millisecond

// Dialer connects to any address of a name. A net.Dialer would wait seconds for each dead node of
// a cluster before it tries the next.
type Dialer struct {
	lookup func(ctx context.Context, host string) ([]string, error)
	first  atomic.Uint32 // index of the address to try first
}

// New returns a Dialer that uses the system's resolver.
func New() *Dialer { return &Dialer{lookup: net.DefaultResolver.LookupHost} }

// Rotate makes the next dial start with another address than the last one that answered.
func (d *Dialer) Rotate() { d.first.Add(1) }

// Dial has the signature of net.Dialer.DialContext.
func (d *Dialer) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	hosts, err := d.lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	type dialed struct {
		net.Conn
		index uint32
	}
	first := d.first.Load()
	winner, err := Race(ctx, len(hosts), addressStagger, true, func(ctx context.Context, attempt int) (dialed, error) {
		index := (first + uint32(attempt)) % uint32(len(hosts))
		conn, err := new(net.Dialer).DialContext(ctx, network, net.JoinHostPort(hosts[index], port))
		return dialed{conn, index}, err
	}, dialed.Close)
	if err == nil {
		d.first.Store(winner.index)
	}
	return winner.Conn, err
}

// EnableResumption returns a copy of cfg, which may be nil, that resumes TLS sessions.
func EnableResumption(cfg *tls.Config) *tls.Config {
	cfg = cmp.Or(cfg.Clone(), new(tls.Config))
	if cfg.ClientSessionCache == nil {
		cfg.ClientSessionCache = tls.NewLRUClientSessionCache(1)
	}
	return cfg
}

// Race makes up to n overlapping attempts, one more after each stagger, and returns the first
// success. It cancels the others, waits for them, and discards their results. After a failure it
// starts the next attempt at once if persist is set, and otherwise ends unless another is pending.
func Race[T any](ctx context.Context, n int, stagger time.Duration, persist bool, try func(context.Context, int) (T, error), discard func(T) error) (winner T, err error) {
	type outcome struct {
		value T
		err   error
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	outcomes, next := make(chan outcome), time.NewTimer(stagger)
	defer next.Stop()
	started, pending, won := 0, 0, false
	start := func() {
		if started == n || ctx.Err() != nil && started > 0 {
			return
		}
		go func(attempt int) {
			value, err := try(ctx, attempt)
			outcomes <- outcome{value, err}
		}(started)
		started++
		pending++
		next.Reset(stagger)
	}
	for start(); pending > 0; {
		select {
		case <-next.C:
			start()
		case o := <-outcomes:
			pending--
			switch {
			case o.err == nil && won:
				_ = discard(o.value)
			case o.err == nil:
				winner, err, won = o.value, nil, true
				cancel()
			case !won:
				if err = cmp.Or(err, o.err); persist {
					start()
				}
			}
		}
	}
	return winner, err
}
