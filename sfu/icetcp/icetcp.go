// Package icetcp implements passive ICE-TCP (RFC 6544): clients connect, and each ICE, DTLS or SRTP
// datagram travels in an RFC 4571 frame.
//
// Create a [Server] with [New]. It owns the connections and their buffers.
//
// Guarantees:
//   - A slow client never blocks the sender. Its frames are dropped, and it is disconnected after
//     accepting no data for ten seconds.
//   - A connection on which the server has not responded for 30 seconds is closed.
//   - The number of connections is limited, and no single network can take all of them.
//   - Close returns after everything is closed.
//
// The package does not inspect frames; the receiver of the frames decides which clients get a
// response.
package icetcp

import (
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/internal/net/udp"
)

// Receiver takes what comes, as datagrams. It copies b and does not block; false: there was no room.
type Receiver interface {
	Deliver(p udp.Path, b []byte) bool
}

// Config is what a Server is made of.
type Config struct {
	Receiver Receiver
	// Connections are taken at once [4000].
	Connections int
	// Idle is how long a connection is kept without an answer over it [30 s].
	Idle time.Duration
}

// Stats are the figures of a Server.
type Stats struct {
	Connections   int    `metric:"connections" help:"Open ICE-TCP connections."`
	Accepted      uint64 `metric:"accepted_total" help:"ICE-TCP connections accepted."`
	Refused       uint64 `metric:"refused_total" help:"ICE-TCP connections refused by the connection limit."`
	FramesIn      uint64 `metric:"frames_in_total" help:"ICE-TCP frames received."`
	FramesOut     uint64 `metric:"frames_out_total" help:"ICE-TCP frames sent."`
	BytesIn       uint64 `metric:"bytes_in_total" help:"Bytes received over ICE-TCP."`
	BytesOut      uint64 `metric:"bytes_out_total" help:"Bytes sent over ICE-TCP."`
	DropsIn       uint64 `metric:"drops_in_total" help:"Inbound ICE-TCP frames dropped because a queue was full, or because their connection had no session."`
	DropsOut      uint64 `metric:"drops_out_total" help:"Outbound ICE-TCP frames dropped because a queue was full."`
	ClosedIdle    uint64 `metric:"closed_idle_total" help:"ICE-TCP connections closed because they were idle."`
	ClosedFraming uint64 `metric:"closed_framing_total" help:"ICE-TCP connections closed because of a framing error."`
	Late          uint64 `metric:"late_total" help:"Outbound ICE-TCP frames for connections that had already closed."`
}

// longest is the longest frame that is taken: longer ones are no datagrams of a media session.
const longest = 2048

// Server takes connections.
type Server struct {
	cfg Config

	accepted, refused, framesIn, framesOut, bytesIn, bytesOut, dropsIn, dropsOut, idle, framing, late atomic.Uint64

	// strangers are the connections that are still in a memory budget. They do not count against
	// Config.Connections, or they could fill it.
	strangers atomic.Int64

	mu        sync.Mutex
	conns     map[udp.Path]*conn
	from      ratelimit.Shares // of conns
	listeners map[net.Listener]struct{}
	closed    bool
	running   sync.WaitGroup
}

type conn struct {
	net.Conn
	path  udp.Path
	out   *sendqueue.Queue
	began time.Time
	said  atomic.Int64 // when something was last sent, since began
	ended atomic.Bool

	stranger atomic.Bool
}

// release takes a connection out of its memory budget. The server answers only authentic ICE checks.
func (s *Server) release(c *conn) {
	if c.stranger.Load() && c.stranger.Swap(false) {
		s.strangers.Add(-1)
		budget.Find(c.Conn).Release()
	}
}

// New makes a Server.
func New(cfg Config) *Server {
	if cfg.Connections == 0 {
		cfg.Connections = 4000
	}
	if cfg.Idle == 0 {
		cfg.Idle = 30 * time.Second
	}
	return &Server{cfg: cfg, conns: make(map[udp.Path]*conn), listeners: make(map[net.Listener]struct{})}
}

// Serve accepts connections until the listener or the Server is closed.
func (s *Server) Serve(l net.Listener) error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return l.Close()
	}
	s.listeners[l] = struct{}{}
	s.running.Add(1)
	s.mu.Unlock()
	defer s.running.Done()
	for {
		c, err := l.Accept()
		switch {
		case errors.Is(err, net.ErrClosed):
			return nil
		case err != nil:
			return err
		}
		if x := s.take(c); x != nil {
			go s.read(x)
		} else {
			s.refused.Add(1)
			_ = c.Close()
		}
	}
}

// take makes a connection one of the server's, if there is room.
func (s *Server) take(c net.Conn) *conn {
	remote, local := addrPort(c.RemoteAddr()), addrPort(c.LocalAddr())
	x := &conn{Conn: c, path: udp.Path{Remote: remote, Local: local.Addr(), Way: udp.Stream}, began: time.Now()}
	from := ratelimit.SourceOfAddr(remote.Addr())
	s.mu.Lock()
	defer s.mu.Unlock()
	left := s.cfg.Connections - len(s.conns) + int(s.strangers.Load())
	if s.closed || !remote.IsValid() || left <= 0 || s.from.OverShare(from, left) || s.conns[x.path] != nil {
		return nil
	}
	x.out = sendqueue.New(c, sendqueue.Config{Backlog: budget.GetBacklog()})
	x.out.LimitDelay()
	if budget.Find(c).IsCounted() {
		x.stranger.Store(true)
		s.strangers.Add(1)
	}
	s.conns[x.path] = x
	s.from.Acquire(from)
	s.running.Add(1)
	s.accepted.Add(1)
	return x
}

// read delivers frames until the connection ends.
func (s *Server) read(c *conn) {
	defer s.running.Done()
	defer s.drop(c)
	in := &frames{conn: c.Conn}
	for open := s.extendDeadline(c); open; {
		b, err := in.next()
		switch {
		case errors.Is(err, errTooLong):
			s.framing.Add(1)
			return
		case err != nil:
			if ne := net.Error(nil); errors.As(err, &ne) && ne.Timeout() {
				open = s.extendDeadline(c) // something may have been sent meanwhile
				continue
			}
			return
		}
		s.framesIn.Add(1)
		s.bytesIn.Add(uint64(len(b)))
		if !s.cfg.Receiver.Deliver(c.path, b) {
			s.dropsIn.Add(1)
		}
	}
}

// extendDeadline reports false for a connection that has been idle for too long.
func (s *Server) extendDeadline(c *conn) bool {
	until := c.began.Add(time.Duration(c.said.Load()) + s.cfg.Idle)
	if !time.Now().Before(until) {
		s.idle.Add(1)
		return false
	}
	_ = c.SetReadDeadline(until) // fails on what is closed, as Read will
	return true
}

func (s *Server) drop(c *conn) {
	c.ended.Store(true)
	s.mu.Lock()
	delete(s.conns, c.path)
	s.from.Release(ratelimit.SourceOfAddr(c.path.Remote.Addr()))
	s.mu.Unlock()
	_ = c.out.Close() // and the connection
	s.release(c)
}

// Stats returns the figures of now.
func (s *Server) Stats() Stats {
	s.mu.Lock()
	n := len(s.conns)
	s.mu.Unlock()
	return Stats{
		Connections: n, Accepted: s.accepted.Load(), Refused: s.refused.Load(), FramesIn: s.framesIn.Load(), FramesOut: s.framesOut.Load(),
		BytesIn: s.bytesIn.Load(), BytesOut: s.bytesOut.Load(), DropsIn: s.dropsIn.Load(), DropsOut: s.dropsOut.Load(),
		ClosedIdle: s.idle.Load(), ClosedFraming: s.framing.Load(), Late: s.late.Load(),
	}
}

// Close closes the listeners and all connections.
func (s *Server) Close() error {
	s.mu.Lock()
	s.closed = true
	for l := range s.listeners {
		_ = l.Close()
	}
	for _, c := range s.conns {
		_ = c.Conn.Close()
	}
	s.mu.Unlock()
	s.running.Wait()
	return nil
}

// frames reads a stream frame by frame (RFC 4571 §2). A frame that has come in part stays until the rest has.
type frames struct {
	conn io.Reader
	buf  [2 * (2 + longest)]byte
	have int // bytes in buf
	used int // of these, of frames that were returned
}

var errTooLong = errors.New("icetcp: frame exceeds the maximum datagram size")

// next returns the next frame, which is the caller's until he asks for another. Empty ones are skipped.
func (f *frames) next() ([]byte, error) {
	for {
		if b := f.buf[f.used:f.have]; len(b) >= 2 {
			switch n := int(binary.BigEndian.Uint16(b)); {
			case n > longest:
				return nil, errTooLong
			case len(b) >= 2+n:
				f.used += 2 + n
				if n == 0 {
					continue
				}
				return b[2 : 2+n : 2+n], nil
			}
		}
		f.have, f.used = copy(f.buf[:], f.buf[f.used:f.have]), 0
		n, err := f.conn.Read(f.buf[f.have:])
		if f.have += n; n == 0 && err != nil {
			return nil, err
		}
	}
}

func addrPort(a net.Addr) netip.AddrPort {
	t, ok := a.(*net.TCPAddr)
	if !ok {
		return netip.AddrPort{}
	}
	ap := t.AddrPort()
	return netip.AddrPortFrom(ap.Addr().Unmap(), ap.Port())
}
