// Package sendqueue writes datagrams to a stream that may be slower than their arrival rate.
//
// Create a [Queue] with [New]. Call [Queue.Add] for each frame of a batch and then [Queue.Flush], or
// [Queue.Put] for a single one.
//
// Guarantees:
//   - None of these blocks. A frame either goes whole into a bounded buffer or is dropped, as on a
//     congested link, and the caller is told which.
//   - A batch takes one system call on the caller's goroutine. A goroutine exists only while the
//     socket is full, or if the stream hides its socket.
//   - A stream that fails, or stalls for too long, is closed.
//
// The package does no framing and never reads from the stream.
package sendqueue

import (
	"cmp"
	"net"
	"sync"
	"time"
)

// Config configures a Queue.
type Config struct {
	// Bytes may wait [256 KiB]. Bulk frames get half of that.
	Bytes int
	// Patience is how long one write may take [10 s].
	Patience time.Duration
}

// maxIdleBuffer is the largest buffer that an empty queue keeps.
const maxIdleBuffer = 32 << 10

// Queue belongs to one stream, which is closed with it. It is safe for concurrent use.
type Queue struct {
	cfg    Config
	conn   net.Conn
	out    net.Conn // conn, or what is below its TLS
	socket *socket  // below out; nil: it is hidden

	transport *Transport // not nil: frames are encrypted as they are added, each in a record of its own
	sealing   sync.Mutex // before mu
	frame     []byte     // guarded by sealing

	mu      sync.Mutex
	idle    sync.Cond // signals the end of the goroutine
	waiting []byte
	writing int  // bytes that the goroutine has taken; 0: there is no goroutine
	corked  bool // Add is in the TLS layer
	ended   bool
}

// New takes over writing to a stream.
func New(conn net.Conn, cfg Config) *Queue {
	cfg.Bytes, cfg.Patience = cmp.Or(cfg.Bytes, 256<<10), cmp.Or(cfg.Patience, 10*time.Second)
	q := &Queue{cfg: cfg, conn: conn, out: conn, transport: findTransport(conn)}
	if q.idle.L = &q.mu; q.transport != nil {
		q.out = q.transport.Conn
	}
	if q.socket = findSocket(q.out); q.transport != nil {
		q.transport.queue.Store(q)
	}
	return q
}

// EncryptsFrames reports whether a TLS connection is on a Transport, so that a Queue gives each frame a record.
func EncryptsFrames(conn net.Conn) bool { return findTransport(conn) != nil }

// LimitDelay keeps the socket from holding seconds of unsent data, which no priority applies to.
func (q *Queue) LimitDelay() {
	if q.socket != nil {
		q.socket.limitUnsent(q.cfg.Bytes / 4)
	}
}

// Put adds a frame that is not bulk, and flushes.
func (q *Queue) Put(parts ...[]byte) bool {
	defer q.Flush()
	return q.Add(false, parts...)
}

// Add copies a frame that consists of parts. It returns false if there is no room, or the stream has ended.
func (q *Queue) Add(bulk bool, parts ...[]byte) bool {
	room := q.cfg.Bytes
	if bulk {
		room /= 2
	}
	for _, p := range parts {
		room -= len(p)
	}
	if q.transport != nil {
		return q.addRecord(room, parts)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.hasRoom(room) {
		return false
	}
	for _, p := range parts {
		q.waiting = append(q.waiting, p...)
	}
	return true
}

func (q *Queue) hasRoom(limit int) bool { return !q.ended && len(q.waiting)+q.writing <= limit }

// Flush writes what the socket takes at once. It reports whether it has left something to the goroutine.
func (q *Queue) Flush() (deferred bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.flush()
}

func (q *Queue) flush() (deferred bool) {
	if q.writing > 0 || len(q.waiting) == 0 || q.ended {
		return q.writing > 0
	}
	rest := q.waiting
	if q.socket != nil {
		rest = rest[q.socket.tryWrite(rest):]
	}
	if len(rest) > 0 {
		q.waiting, q.writing = nil, len(rest)
		go q.writeBacklog(rest)
		return true
	}
	if q.waiting = q.waiting[:0]; cap(q.waiting) > maxIdleBuffer {
		q.waiting = nil
	}
	return false
}

// writeBacklog writes b, and then what has been added meanwhile. It is also the one to meet an error.
func (q *Queue) writeBacklog(b []byte) {
	for len(b) > 0 {
		_ = q.out.SetWriteDeadline(time.Now().Add(q.cfg.Patience)) // fails on what is closed, as Write will
		_, err := q.out.Write(b)
		if err != nil {
			_ = q.out.Close() // the reader then ends too
		}
		q.mu.Lock()
		if q.ended = q.ended || err != nil; q.ended {
			q.waiting = nil
		}
		if b, q.waiting = q.waiting, b[:0]; len(b) == 0 {
			q.idle.Broadcast()
		}
		q.writing = len(b)
		q.mu.Unlock()
	}
}

// Release waits until all frames are written, and gives writing back to the caller.
func (q *Queue) Release() {
	q.sealing.Lock()
	defer q.sealing.Unlock()
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.flush() {
		q.idle.Wait()
	}
	if q.ended = true; q.transport != nil {
		q.transport.queue.Store(nil)
	}
	_ = q.out.SetWriteDeadline(time.Time{})
}

// Close ends the stream. What waits is lost. It returns when nothing is being written any more, and may be called twice.
func (q *Queue) Close() error {
	err := q.conn.Close()
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.ended = true; q.writing > 0; {
		q.idle.Wait()
	}
	return err
}
