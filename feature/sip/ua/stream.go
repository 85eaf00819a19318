package ua

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/net/budget"
)

const (
	messageTimeout = 10 * time.Second // to read the rest of a message, or to write one
	lingerTime     = 250 * time.Millisecond
	// maxQueuedBytes bounds the output for a peer that does not read. A trunk's connection carries
	// the messages of all its calls.
	maxQueuedBytes        = 256 << 10
	maxQueuedBytesTrusted = 8 << 20
)

// stream is a TCP or TLS connection.
type stream struct {
	agent  *Agent
	conn   net.Conn
	peer   Peer
	dialed *destination // nil if the peer has connected
	users  atomic.Int32 // transactions, calls and registrations
	ctx    context.Context
	close  context.CancelFunc // flushes the queue, then closes conn

	mu       sync.Mutex
	queue    []byte
	maxQueue int
	queued   chan struct{}
}

func newStream(a *Agent, conn net.Conn) *stream {
	s := &stream{agent: a, conn: conn, maxQueue: maxQueuedBytes, queued: make(chan struct{}, 1)}
	s.ctx, s.close = context.WithCancel(a.ctx)
	s.peer = Peer{Transport: TCP, Addr: addrPort(conn.RemoteAddr()), Local: addrPort(conn.LocalAddr()).Addr()}
	if a.cfg.Trusted(s.peer.Addr.Addr()) {
		s.maxQueue = maxQueuedBytesTrusted
	}
	if secure, ok := conn.(*tls.Conn); ok {
		state := secure.ConnectionState()
		s.peer.Transport = TLS
		s.peer.TLSVersion, s.peer.CipherSuite = tls.VersionName(state.Version), tls.CipherSuiteName(state.CipherSuite)
		s.peer.Chain = state.PeerCertificates
	}
	return s
}

func (s *stream) flow() flow { return flow{Peer: s.peer, stream: s} }

func (s *stream) isClosed() bool { return s.ctx.Err() != nil }

// run serves the connection until it is closed.
func (s *stream) run() {
	s.agent.stats.connections.Add(1)
	defer s.agent.stats.connections.Add(-1)
	var writer sync.WaitGroup
	writer.Go(s.writeQueue)
	s.readMessages()
	s.close()
	writer.Wait()
}

func (s *stream) readMessages() {
	r := bufio.NewReader(s.conn)
	for s.awaitMessage(r) {
		admitted := s.agent.guard.admitMessage(s.peer.Transport, s.peer.Addr)
		if admitted == admitNothing && s.users.Load() == 0 {
			return
		}
		_ = s.conn.SetReadDeadline(time.Now().Add(messageTimeout))
		m, err := sipmsg.Read(r)
		if m == nil {
			return
		}
		budget.Find(s.conn).Settle()
		if admitted != admitNothing {
			s.agent.receiveMessage(s.flow(), m, err, admitted)
		}
		if fault, ok := errors.AsType[*sipmsg.Error](err); ok && fault.Fatal {
			// Closing with unread input resets the connection, which can destroy the response.
			_ = s.conn.SetReadDeadline(time.Now().Add(lingerTime))
			_, _ = r.Discard(4 * sipmsg.MaxSize)
			return
		}
	}
}

// awaitMessage answers keepalives (RFC 5626 §3.5.1) until a message starts. It returns false if the
// connection is closed or idle; keepalives do not count as activity.
func (s *stream) awaitMessage(r *bufio.Reader) bool {
	const maxLineBreaks = 1024 // per idle period
	idle := s.agent.guard.limits.IdleTimeout
	_ = s.conn.SetReadDeadline(time.Now().Add(idle))
	for count, ping := 0, 0; count < maxLineBreaks; count++ {
		if r.Buffered() == 0 {
			ping = 0 // two separate answers to our own keepalives are not a ping
		}
		c, err := r.ReadByte()
		switch {
		case errors.Is(err, os.ErrDeadlineExceeded) && (s.users.Load() > 0 || s.agent.cfg.Trusted(s.peer.Addr.Addr())):
			_ = s.conn.SetReadDeadline(time.Now().Add(idle))
			count = 0
		case err != nil:
			return false
		case c == '\n':
			if ping++; ping == 2 {
				_ = s.write([]byte("\r\n"))
			}
		case c != '\r':
			return r.UnreadByte() == nil
		}
	}
	return false
}

// write queues data. It closes the connection if the peer has stopped reading.
func (s *stream) write(data []byte) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.queue) > s.maxQueue {
		s.close()
	}
	if s.isClosed() {
		return net.ErrClosed
	}
	s.queue = append(s.queue, data...)
	notify(s.queued)
	return nil
}

func (s *stream) writeQueue() {
	defer s.conn.Close()
	defer s.close()
	for closing := false; !closing; {
		select {
		case <-s.queued:
		case <-s.ctx.Done():
			closing = true
		}
		s.mu.Lock()
		data := s.queue
		s.queue = nil
		s.mu.Unlock()
		if len(data) == 0 {
			continue
		}
		_ = s.conn.SetWriteDeadline(time.Now().Add(messageTimeout))
		if _, err := s.conn.Write(data); err != nil {
			return
		}
	}
}

// notify signals a channel of capacity 1 without blocking.
func notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
