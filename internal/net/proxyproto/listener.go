package proxyproto

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	headerTimeout = 10 * time.Second
	maxPending    = 4096 // connections whose header has not arrived
)

var errTooManyPending = errors.New("too many connections are waiting for their PROXY protocol header")

// NewListener returns a listener whose connections from the trusted networks report the address in
// their header as RemoteAddr. Other connections pass unchanged. A trusted connection without a valid
// header is closed and reported to refused, unless it was reset, or ended without sending anything. Without
// trusted networks, NewListener returns l.
func NewListener(l net.Listener, trusted []netip.Prefix, refused func(proxy net.Addr, err error)) net.Listener {
	if len(trusted) == 0 {
		return l
	}
	p := &listener{Listener: l, trusted: trusted, refused: refused, results: make(chan result), pending: make(chan struct{}, maxPending)}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	p.running.Go(p.acceptAll)
	return p
}

type listener struct {
	net.Listener
	trusted []netip.Prefix
	refused func(net.Addr, error)
	results chan result
	pending chan struct{} // a semaphore

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	running sync.WaitGroup
}

type result struct {
	conn net.Conn
	err  error
}

func (l *listener) acceptAll() {
	for l.ctx.Err() == nil {
		conn, err := l.Listener.Accept()
		if err != nil || !l.trusts(conn.RemoteAddr()) {
			l.yield(result{conn, err}) // the caller of Accept paces retries after an error
			continue
		}
		select {
		case l.pending <- struct{}{}:
			l.running.Go(func() { l.readHeader(conn) })
		default:
			l.refused(conn.RemoteAddr(), errTooManyPending)
			_ = conn.Close()
		}
	}
}

func (l *listener) trusts(remote net.Addr) bool {
	tcp, ok := remote.(*net.TCPAddr)
	if !ok {
		return false
	}
	addr := tcp.AddrPort().Addr().Unmap().WithZone("")
	return slices.ContainsFunc(l.trusted, func(p netip.Prefix) bool { return p.Contains(addr) })
}

func (l *listener) readHeader(conn net.Conn) {
	defer func() { <-l.pending }()
	stop := context.AfterFunc(l.ctx, func() { _ = conn.Close() })
	_ = conn.SetReadDeadline(time.Now().Add(headerTimeout)) // fails only if the read will
	client, err := ReadHeader(conn)
	_ = conn.SetReadDeadline(time.Time{})
	if !stop() {
		return
	}
	if err != nil {
		if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) { // health checks end in either way
			l.refused(conn.RemoteAddr(), err)
		}
		_ = conn.Close()
		return
	}
	if client.IsValid() {
		conn = &proxiedConn{Conn: conn, client: net.TCPAddrFromAddrPort(client)}
	}
	l.yield(result{conn: conn})
}

func (l *listener) yield(r result) {
	select {
	case l.results <- r:
	case <-l.ctx.Done():
		if r.conn != nil {
			_ = r.conn.Close()
		}
	}
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case r := <-l.results:
		return r.conn, r.err
	case <-l.ctx.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. It also closes the connections that Accept has not returned.
func (l *listener) Close() error {
	l.cancel()
	err := l.Listener.Close()
	l.running.Wait()
	return err
}

type proxiedConn struct {
	net.Conn
	client net.Addr
}

// RemoteAddr returns the address of the proxy's client.
func (c *proxiedConn) RemoteAddr() net.Addr { return c.client }

// Unwrap lets a sendqueue.Queue write to the socket.
func (c *proxiedConn) Unwrap() net.Conn { return c.Conn }
