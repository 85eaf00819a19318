package turn

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/sendqueue"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// How long a client may take for its handshake, to get an allocation, and to take in what is sent to it.
const (
	handshakeLimit = 10 * time.Second
	idleLimit      = 30 * time.Second
	writeLimit     = 10 * time.Second
)

// streams is a listener as the library sees it: what it accepts has shaken hands.
type streams struct {
	Listener
	server   *Server
	instance *instance
	ready    chan *stream
}

func newStreams(in *instance, l Listener) *streams {
	return &streams{Listener: l, server: in.server, instance: in, ready: make(chan *stream)}
}

// run accepts until the listener is closed.
func (l *streams) run() {
	defer l.server.running.Done()
	for backoff := (run.Backoff{Shortest: 5 * time.Millisecond, Longest: time.Second}); ; {
		c, err := l.Listener.Accept()
		switch {
		case errors.Is(err, net.ErrClosed) || l.server.over():
			return
		case err != nil: // temporary, such as a lack of file descriptors
			select {
			case <-time.After(backoff.Next(0)):
			case <-l.instance.closing:
				return
			}
			continue
		}
		backoff.Reset()
		st := newStream(l, c)
		if l.server.cfg.Sources.Denied(st.source.client.Addr()) {
			l.server.counters.denied.Add(1)
			_ = c.Close()
			continue
		}
		if !l.server.admit(st) {
			l.server.refusals.record(&st.source, refusal{reason: reasonConnections})
			_ = c.Close()
			continue
		}
		l.server.running.Add(1)
		go l.greet(st)
	}
}

// greet shakes hands with one client and gives it to the library.
func (l *streams) greet(st *stream) {
	defer l.server.running.Done()
	ctx, cancel := context.WithTimeout(context.Background(), handshakeLimit)
	defer cancel()
	var err error
	if c, ok := st.Conn.(interface{ HandshakeContext(context.Context) error }); ok { // TLS or DTLS
		err = c.HandshakeContext(ctx)
	}
	if err != nil {
		l.server.counters.handshakes.Add(1)
		if !errors.Is(err, io.EOF) { // as after a load balancer's health check
			l.server.refusals.record(&st.source, refusal{reason: reasonHandshake, err: err})
		}
		_ = st.Close()
		return
	}
	if c, ok := st.Conn.(interface{ ConnectionState() tls.ConnectionState }); ok {
		st.source.name = c.ConnectionState().ServerName
	}
	st.counted.NoteProgress()
	st.startQueue()
	select {
	case l.ready <- st:
	case <-l.instance.closing:
		_ = st.Close()
	}
}

// Accept implements net.Listener for the library.
func (l *streams) Accept() (net.Conn, error) {
	select {
	case st := <-l.ready:
		return st, nil
	case <-l.instance.closing:
		return nil, net.ErrClosed
	}
}

// stream is one client's connection as the library sees it: each Read gives one frame that the library is to have, until the
// connection is bound to one of a peer's (RFC 6062 §5.4) and carries bytes.
type stream struct {
	net.Conn
	server *Server
	source source
	packet bool // over DTLS each Read is a frame

	counted *budget.Conn // see table.assign

	queue *sendqueue.Queue // writes to the client, until the connection carries bytes

	// The reader's.
	chunk []byte
	buf   []byte // what came and has not been read
	idle  time.Time

	raw    atomic.Bool
	gone   atomic.Bool
	closed sync.Once
}

func newStream(l *streams, c net.Conn) *stream {
	k := key{client: addrPort(c.RemoteAddr()), server: addrPort(c.LocalAddr()), stream: l.Transport != DTLS}
	st := &stream{Conn: c, server: l.server, packet: l.Transport == DTLS, idle: time.Now(), counted: budget.Find(c)}
	st.source = source{key: k, transport: l.Transport, path: udp.Path{Remote: k.client}, port: st, signer: l.instance.signer}
	return st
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

// Read implements net.Conn for the library.
func (st *stream) Read(b []byte) (int, error) {
	if st.raw.Load() {
		if len(st.buf) > 0 {
			n := copy(b, st.buf)
			st.buf = st.buf[n:]
			return n, nil
		}
		return st.Conn.Read(b)
	}
	st.server.done(st.source.key)
	for {
		f, err := st.next()
		if err != nil {
			return 0, err
		}
		forward, answer := st.server.receive(f, st.source)
		st.buf = st.buf[len(f):]
		if answer != nil {
			st.respond(answer)
		}
		if forward == nil || len(forward) >= mtu-4 {
			continue
		}
		return copy(b, forward), nil
	}
}

// next returns the next frame, which stays at the head of the buffer.
func (st *stream) next() ([]byte, error) {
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
		case n > mtu && st.server.table.get(st.source.key) == nil: // nobody is to look at it, so nothing of a stranger's waits for its end
			st.server.counters.malformed.Add(1)
			return nil, errFrame
		case n > 0 && len(st.buf) >= n:
			return st.buf[:n], nil
		}
		if err := st.more(); err != nil {
			return nil, err
		}
	}
}

var errFrame = errors.New("turn: invalid STUN or ChannelData frame")

// maxDTLSDatagram is the most that pion/dtls receives. Reading a record into less is an error.
const maxDTLSDatagram = 8192

// more reads what has come. A client without an allocation has to get one before long.
func (st *stream) more() error {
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
		if st.server.table.get(st.source.key) == nil {
			st.server.counters.idle.Add(1)
			return err
		}
		st.idle = time.Now()
		_ = st.Conn.SetReadDeadline(st.idle.Add(idleLimit))
	}
}

// Write implements net.Conn for the library.
func (st *stream) Write(b []byte) (int, error) {
	if st.raw.Load() {
		return st.Conn.Write(b)
	}
	out, r := st.server.answer(b, st.source.key)
	if out == nil {
		return len(b), nil
	}
	bound := r != nil && binary.BigEndian.Uint16(out) == uint16(stun.NewType(methodConnectionBind, stun.ClassSuccess))
	if st.respond(out); bound {
		_ = st.Conn.SetReadDeadline(time.Time{})
		st.server.counters.bound.Add(1)
		st.counted.Release()
		st.queue.Release()
		st.raw.Store(true)
	}
	return len(b), nil
}

// respond sends a response. It is charged, because a client without an allocation may never read it.
func (st *stream) respond(b []byte) {
	st.counted.Charge(budget.InputFactor * len(b))
	st.deliver(b, st.source.path)
}

// deliver implements port. A client that is too slow loses its peers' data before any response.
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

// hangUp closes the connection and ends what writes to it.
func (st *stream) hangUp() error {
	st.server.mu.Lock()
	queue := st.queue
	st.server.mu.Unlock()
	if queue == nil {
		return st.Conn.Close()
	}
	return queue.Close()
}

// Close implements net.Conn. With the connection ends what the library does not know to be of it, unless it may move.
func (st *stream) Close() error {
	st.closed.Do(func() {
		st.server.takePending(st.source.key, nil)
		st.server.dismiss(st)
		st.gone.Store(true)
		if a, to, ok := st.server.table.left(st.source.key); ok {
			st.server.arrive(a, to)
		}
		for a := st.server.table.get(st.source.key); a != nil; a = a.other.Load() {
			if a.inner != st.source.key && !a.mobile {
				a.rel.shut()
				break
			}
		}
	})
	return st.hangUp()
}
