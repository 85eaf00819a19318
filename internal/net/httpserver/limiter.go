package httpserver

import (
	"log/slog"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// Limiter limits the open connections of each source, which is an IPv4 address or an IPv6 /64. An
// IPv6 /48 may hold twice as many as a /64.
//
// A source is refused at the configured maximum, or earlier once it holds as many connections as
// remain for all others. Loopback is neither limited nor counted: a reverse proxy on the same host
// connects from there on behalf of all its clients.
type Limiter struct {
	// Exempt are the trusted proxies on other hosts. Set it before the first connection.
	Exempt Networks

	perSource int
	capacity  int // connections of all limited sources together
	log       *slog.Logger
	warning   rate.Sometimes
	refused   atomic.Uint64

	mu     sync.Mutex
	open   int
	shares ratelimit.Shares
}

// NewLimiter returns a Limiter for all listeners of a process. If perSource is 0 it refuses nothing.
func NewLimiter(perSource int, log *slog.Logger) *Limiter {
	capacity := math.MaxInt32
	var files syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil && files.Cur < math.MaxInt32 {
		capacity = int(files.Cur - min(files.Cur/4, 1024)) // The rest is for files and other sockets.
	}
	return &Limiter{perSource: perSource, capacity: capacity, log: log, warning: rate.Sometimes{Interval: time.Minute}}
}

// Wrap returns a listener that closes connections over the limit as soon as it accepts them.
func (l *Limiter) Wrap(inner net.Listener) net.Listener {
	if l.perSource == 0 {
		return inner
	}
	return &listener{Listener: inner, limiter: l}
}

// Refused returns the number of connections refused so far.
func (l *Limiter) Refused() uint64 { return l.refused.Load() }

func (l *Limiter) acquire(source netip.Prefix) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shares.OverShare(source, min(l.perSource, l.capacity-l.open)) {
		return false
	}
	l.shares.Acquire(source)
	l.open++
	return true
}

func (l *Limiter) release(source netip.Prefix) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shares.Release(source)
	l.open--
}

func (l *Limiter) recordRefusal(source netip.Prefix) {
	refused := l.refused.Add(1)
	l.warning.Do(func() {
		l.log.Warn("connection refused: too many from one source", "source", source, "limit", l.perSource, "refused_total", refused)
	})
}

type listener struct {
	net.Listener
	limiter *Limiter
}

// Accept implements net.Listener.
func (ln *listener) Accept() (net.Conn, error) {
	l := ln.limiter
	for {
		c, err := ln.Listener.Accept()
		if err != nil {
			return nil, err
		}
		source := ratelimit.SourceOf(c.RemoteAddr().String())
		if peer, ok := c.RemoteAddr().(*net.TCPAddr); !source.IsValid() || ok && l.Exempt.Contains(peer.AddrPort().Addr()) {
			return c, nil
		}
		if l.acquire(source) {
			return &conn{Conn: c, limiter: l, source: source}, nil
		}
		l.recordRefusal(source)
		_ = c.Close()
	}
}

// conn holds one of its source's slots until it is closed.
type conn struct {
	net.Conn
	limiter *Limiter
	source  netip.Prefix
	closed  atomic.Bool
}

// Close implements net.Conn.
func (c *conn) Close() error {
	if !c.closed.Swap(true) {
		c.limiter.release(c.source)
	}
	return c.Conn.Close()
}

// Unwrap lets a sendqueue.Queue write to the socket.
func (c *conn) Unwrap() net.Conn { return c.Conn }
