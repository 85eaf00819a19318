package turn

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"maps"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// How long a client may take for its handshake, to get an allocation, and to read what is sent to it.
const (
	handshakeLimit = 10 * time.Second
	idleLimit      = 30 * time.Second
	writeLimit     = 10 * time.Second
)

// maxUnauthenticatedFrame is the longest message that is buffered for a client without an allocation.
const maxUnauthenticatedFrame = 2048

// acceptStreams runs until the listener is closed.
func (g *listenerGroup) acceptStreams(l Listener) {
	s := g.server
	for backoff := (run.Backoff{Shortest: 5 * time.Millisecond, Longest: time.Second}); ; {
		c, err := l.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			select { // the error is temporary, such as a lack of file descriptors
			case <-time.After(backoff.Next(0)):
				continue
			case <-g.closing:
				return
			}
		}
		backoff.Reset()
		switch st := newStream(g, l.Transport, c); {
		case s.isDenied(&st.source):
			s.counters.denied.Add(1)
			_ = c.Close()
		case !s.addStream(st):
			s.refusals.record(&st.source, refusal{reason: reasonConnections})
			_ = c.Close()
		default:
			g.running.Go(st.serve)
		}
	}
}

// addStream counts a connection, and reports false if it exceeds a limit.
func (s *Server) addStream(st *stream) bool {
	from := ratelimit.SourceOfAddr(st.source.client.Addr())
	s.mu.Lock()
	defer s.mu.Unlock()
	if left := s.cfg.Limits.Connections - len(s.streams); left <= 0 || s.streamsFrom.OverShare(from, left) || isDone(st.group.closing) {
		s.counters.connections.Add(1)
		return false
	}
	s.streams[st] = struct{}{}
	s.streamsFrom.Acquire(from)
	return true
}

func (s *Server) removeStream(st *stream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.streams, st)
	s.streamsFrom.Release(ratelimit.SourceOfAddr(st.source.client.Addr()))
}

func (s *Server) listStreams(match func(*stream) bool) []*stream {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(s.streams)), func(st *stream) bool { return !match(st) })
}

// stream is a client's connection over TCP, TLS or DTLS.
type stream struct {
	net.Conn
	server *Server
	group  *listenerGroup
	source source
	packet bool // over DTLS, each Read returns one message

	counted *budget.Conn     // see table.assign
	queue   *sendqueue.Queue // writes to the client, unless this is a data connection

	// These belong to the reader.
	chunk  []byte
	buf    []byte // received and not yet handled
	idle   time.Time
	isData bool // it is a client data connection (RFC 6062 §5.4)

	closed    atomic.Bool
	closeOnce sync.Once
}

func newStream(g *listenerGroup, transport Transport, c net.Conn) *stream {
	k := fiveTuple{client: addrPort(c.RemoteAddr()), server: addrPort(c.LocalAddr()), stream: transport != DTLS}
	st := &stream{Conn: c, server: g.server, group: g, packet: transport == DTLS, idle: time.Now(), counted: budget.Find(c)}
	st.source = source{fiveTuple: k, transport: transport, path: udp.Path{Remote: k.client}, port: st}
	return st
}

// serve handles the client's messages until the connection ends or becomes a data connection.
func (st *stream) serve() {
	if st.completeHandshake() {
		st.group.running.Go(st.readMessages) // a new goroutine, because a handshake leaves a large stack
	} else {
		_ = st.Close()
	}
}

func (st *stream) completeHandshake() bool {
	ctx, cancel := context.WithTimeout(context.Background(), handshakeLimit)
	defer cancel()
	if c, ok := st.Conn.(interface{ HandshakeContext(context.Context) error }); ok { // TLS or DTLS
		if err := c.HandshakeContext(ctx); err != nil {
			st.recordFailedHandshake(err)
			return false
		}
	}
	if c, ok := st.Conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		st.source.name = c.ConnectionState().ServerName
	}
	st.counted.NoteProgress()
	st.startQueue()
	return true
}

// recordFailedHandshake ignores a load balancer's health check, which closes or resets its connection
// without a ClientHello. One that hangs up later is only counted.
func (st *stream) recordFailedHandshake(err error) {
	hungUp := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	if c, ok := st.Conn.(*tls.Conn); ok && hungUp && c.ConnectionState().Version == 0 {
		return
	}
	st.server.counters.handshakes.Add(1)
	if !hungUp {
		st.server.refusals.record(&st.source, refusal{reason: reasonHandshake, err: err})
	}
}

func (st *stream) readMessages() {
	for {
		f, err := st.peekFrame()
		if err != nil {
			_ = st.Close()
			return
		}
		st.buf = st.buf[len(f):]
		if response := st.server.receive(f, &st.source); response != nil {
			st.respond(response)
		}
		if st.isData {
			return
		}
	}
}

// becomeDataConnection sends the response to ConnectionBind, and hands the connection to pion/turn.
func (st *stream) becomeDataConnection(response []byte, splice func(io.ReadWriteCloser)) {
	st.respond(response)
	_ = st.Conn.SetReadDeadline(time.Time{})
	st.server.counters.bound.Add(1)
	st.counted.Release()
	st.queue.Release()
	st.isData = true
	splice(st)
}

// startQueue follows the handshake.
func (st *stream) startQueue() {
	conn := st.Conn
	if st.source.transport != TCP && !sendqueue.EncryptsFrames(conn) {
		conn = recordPerFrame{conn}
	}
	st.server.mu.Lock() // Server.Close may be closing the stream
	defer st.server.mu.Unlock()
	st.queue = sendqueue.New(conn, sendqueue.Config{Backlog: budget.GetBacklog(), Patience: writeLimit})
}

// Read reads from a data connection, beginning with the bytes that followed ConnectionBind.
func (st *stream) Read(b []byte) (int, error) {
	if len(st.buf) == 0 {
		return st.Conn.Read(b)
	}
	n := copy(b, st.buf)
	st.buf = st.buf[n:]
	return n, nil
}

// peekFrame returns the next frame, which stays at the head of the buffer.
func (st *stream) peekFrame() ([]byte, error) {
	for {
		n := frame(st.buf)
		switch {
		case st.counted.IsClosed(): // its buffered requests would wait for their rate limit outside the budget
			return nil, net.ErrClosed
		case st.packet && len(st.buf) > 0:
			return st.buf, nil
		case n < 0:
			st.server.counters.malformed.Add(1)
			return nil, errFrame
		case n > maxUnauthenticatedFrame && st.server.table.get(st.source.fiveTuple) == nil:
			st.server.counters.malformed.Add(1)
			return nil, errFrame
		case n > 0 && len(st.buf) >= n:
			return st.buf[:n], nil
		}
		if err := st.fillBuffer(); err != nil {
			return nil, err
		}
	}
}

var errFrame = errors.New("turn: invalid STUN or ChannelData frame")

// maxDTLSDatagram is the most that pion/dtls receives. Reading a record into less is an error.
const maxDTLSDatagram = 8192

// fillBuffer reads more bytes. A client without an allocation must get one within idleLimit.
func (st *stream) fillBuffer() error {
	size := 4096
	if st.packet {
		size = maxDTLSDatagram
	}
	if st.chunk == nil {
		st.chunk = make([]byte, size)
		_ = st.Conn.SetReadDeadline(st.idle.Add(idleLimit)) // fails on what is closed, as Read will
	}
	if len(st.buf) > len(st.chunk)/2 { // part of a long frame
		st.buf = slices.Grow(st.buf, len(st.chunk))
	} else {
		st.buf = st.chunk[:copy(st.chunk, st.buf)]
	}
	for {
		n, err := st.Conn.Read(st.buf[len(st.buf):cap(st.buf)])
		if n > 0 {
			st.buf = st.buf[:len(st.buf)+n]
			return nil
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) && !errors.Is(err, context.DeadlineExceeded) { // pion/dtls reports the latter
			if err == nil {
				continue
			}
			return err
		}
		if st.server.table.get(st.source.fiveTuple) == nil {
			st.server.counters.idle.Add(1)
			return err
		}
		st.idle = time.Now()
		_ = st.Conn.SetReadDeadline(st.idle.Add(idleLimit))
	}
}

// respond sends a response. It is charged, because a client without an allocation may never read it.
func (st *stream) respond(b []byte) {
	st.counted.Charge(budget.InputFactor * len(b))
	st.deliver(b, st.source.path)
}

// deliver implements clientPort. A client that is too slow loses its peers' data before any response.
func (st *stream) deliver(b []byte, _ udp.Path) {
	st.addFrame(isChannelData(b) || binary.BigEndian.Uint16(b) == uint16(stun.NewType(methodData, stun.ClassIndication)), b)
	st.queue.Flush()
}

func (st *stream) addFrame(bulk bool, parts ...[]byte) {
	if !st.queue.Add(bulk, parts...) {
		st.server.counters.sendErrors.Add(1)
	}
}

// recordPerFrame writes each frame in a TLS record of its own, because coturn's client library reads
// only the first frame of a record, or in a DTLS record.
type recordPerFrame struct{ net.Conn }

// Write writes a sequence of whole frames.
func (c recordPerFrame) Write(b []byte) (written int, err error) {
	for written < len(b) && err == nil {
		next := b[written:]
		if size := frame(next); size > 0 && size < len(next) {
			next = next[:size]
		}
		var n int
		n, err = c.Conn.Write(next)
		written += n
	}
	return written, err
}

// closeConn closes the connection and its send queue.
func (st *stream) closeConn() error {
	st.server.mu.Lock()
	queue := st.queue
	st.server.mu.Unlock()
	if queue == nil {
		return st.Conn.Close()
	}
	return queue.Close()
}

// Close closes the connection and ends its allocation, unless that is mobile.
func (st *stream) Close() error {
	st.closeOnce.Do(func() {
		s, k := st.server, st.source.fiveTuple
		s.control.Lock() // waits for an Allocate request that is being executed
		st.closed.Store(true)
		s.control.Unlock()
		if a, to, moving := s.table.abandonClient(k); moving {
			s.completeMove(a, to)
		}
		if first := s.table.get(k); first != nil && !first.mobile && first.at().port == clientPort(st) {
			for _, a := range first.listFamilies() {
				s.endAllocation(a, endDisconnected)
			}
		}
		s.removeStream(st)
	})
	return st.closeConn()
}

func (st *stream) isClosed() bool { return st.closed.Load() }
