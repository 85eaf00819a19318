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
	"math"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/net/ratelimit"
)

// Config configures a Queue.
type Config struct {
	// Bytes may wait [256 KiB]. Bulk frames get half of that.
	Bytes int
	// Patience is how long one write may take [10 s].
	Patience time.Duration
	// Backlog, if set, is charged for what waits behind a full socket. An evicted stream is closed.
	Backlog *budget.Budget
}

const (
	// maxIdleBuffer is the largest buffer that an empty queue keeps.
	maxIdleBuffer = 32 << 10
	// backlogAllowance is not charged to Config.Backlog.
	backlogAllowance = 16 << 10
	// maxBulkDelay is how long bulk frames may hold up others, at the rate of the link.
	maxBulkDelay = 200 * time.Millisecond
	// checkInterval is the least time between two looks at the socket's backlog.
	checkInterval = 50 * time.Millisecond
)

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
	backlog budget.Excess
	from    netip.Prefix // of the stream
	abort   func()

	checkedAt time.Time // zero before LimitDelay
	bulkRoom  int       // bytes that may be added until the next check
	delivery  deliveryMeter
}

// New takes over writing to a stream.
func New(conn net.Conn, cfg Config) *Queue {
	cfg.Bytes, cfg.Patience = cmp.Or(cfg.Bytes, 256<<10), cmp.Or(cfg.Patience, 10*time.Second)
	q := &Queue{cfg: cfg, conn: conn, out: conn, transport: findTransport(conn), bulkRoom: math.MaxInt}
	if q.idle.L = &q.mu; q.transport != nil {
		q.out = q.transport.Conn
	}
	if cfg.Backlog != nil {
		q.from, q.abort = ratelimit.SourceOf(conn.RemoteAddr().String()), func() { budget.Abort(q.out) }
	}
	if q.socket = findSocket(q.out); q.transport != nil {
		q.transport.queue.Store(q)
	}
	return q
}

// EncryptsFrames reports whether a TLS connection is on a Transport, so that a Queue gives each frame a record.
func EncryptsFrames(conn net.Conn) bool { return findTransport(conn) != nil }

// LimitDelay keeps the socket from holding seconds of unsent data, which no priority applies to. The slower
// the link, the sooner bulk frames are dropped. A repeated call does nothing.
func (q *Queue) LimitDelay() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.socket != nil && q.checkedAt.IsZero() {
		q.socket.limitUnsent(q.cfg.Bytes / 4)
		q.checkedAt = time.Now()
	}
}

// Put adds a frame that is not bulk, and flushes.
func (q *Queue) Put(parts ...[]byte) bool {
	defer q.Flush()
	return q.Add(false, parts...)
}

// Add copies a frame that consists of parts. It returns false if there is no room, or the stream has ended.
func (q *Queue) Add(bulk bool, parts ...[]byte) bool {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	if q.transport != nil {
		return q.addRecord(bulk, size, parts)
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.takeRoom(bulk, size) {
		return false
	}
	for _, p := range parts {
		q.waiting = append(q.waiting, p...)
	}
	return true
}

func (q *Queue) takeRoom(bulk bool, size int) bool {
	if !bulk {
		return q.hasRoom(q.cfg.Bytes - size)
	}
	if q.bulkRoom <= 0 || !q.hasRoom(q.cfg.Bytes/2-size) {
		return false
	}
	q.bulkRoom -= size
	return true
}

func (q *Queue) hasRoom(limit int) bool { return !q.ended && len(q.waiting)+q.writing <= limit }

// Flush writes what the socket takes at once. It reports whether it has left something to the goroutine.
func (q *Queue) Flush() (deferred bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.checkedAt.IsZero() && time.Since(q.checkedAt) >= checkInterval {
		q.checkBacklog()
	}
	deferred = q.flush()
	q.chargeBacklog()
	return deferred
}

func (q *Queue) chargeBacklog() {
	excess := 0
	if q.writing > 0 && q.cfg.Backlog != nil {
		excess = q.writing + cap(q.waiting) - backlogAllowance
	}
	if !q.backlog.Equals(excess) {
		q.backlog.Set(excess, q.cfg.Backlog, q.from, q.abort)
	}
}

// checkBacklog sets bulkRoom. TCP's pacing rate limits a burst before the meter can find it late.
func (q *Queue) checkBacklog() {
	q.checkedAt = time.Now()
	b := q.socket.measureBacklog()
	room := q.delivery.findRoom(b, q.checkedAt)
	if b.unsent > 0 {
		room = min(room, int(min(b.pacingRate*maxBulkDelay.Seconds(), float64(q.cfg.Bytes)))-b.unsent)
	}
	q.bulkRoom = room - len(q.waiting) - q.writing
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
		q.backlog.NoteProgress()
		q.chargeBacklog()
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
