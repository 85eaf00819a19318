package sfu

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/net/pktbuf"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/internal/system/offheap"
	"github.com/sotto-edge/sotto/internal/system/spsc"
	"github.com/sotto-edge/sotto/sfu/internal/scheduler"
)

// datagramQueueSize holds a polling interval of 200 000 datagrams a second.
const datagramQueueSize = 2048

// datagramQueue passes datagrams from any goroutines to one reader. It drops and counts those that find
// it full, and takes no memory before the first.
type datagramQueue struct {
	mu      sync.Mutex // among the writers
	ring    atomic.Pointer[spsc.Ring[queuedDatagram]]
	buffers []byte // pktbuf.Size for each entry
	dropped atomic.Uint64
	unknown atomic.Int32 // entries of putUnknown
}

type queuedDatagram struct {
	data      []byte
	path      udp.Path
	arrivedAt mono.Time
	isUnknown bool
}

func (q *datagramQueue) put(d *udp.Datagram, now mono.Time) bool { return q.add(d, now, false) }

// putUnknown is put for a path without a session, within maxUnknownQueued. It does not count a drop.
func (q *datagramQueue) putUnknown(d *udp.Datagram, now mono.Time) bool { return q.add(d, now, true) }

func (q *datagramQueue) add(d *udp.Datagram, now mono.Time, isUnknown bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	ring := q.ring.Load()
	if ring == nil {
		ring = spsc.New[queuedDatagram](datagramQueueSize)
		q.buffers = offheap.Bytes(ring, ring.Cap()*pktbuf.Size)
		q.ring.Store(ring)
	}
	slot := ring.Slot()
	if isUnknown && (slot == nil || q.unknown.Load() >= maxUnknownQueued) {
		return false
	}
	if slot == nil {
		q.dropped.Add(1)
		return false
	}
	if len(d.Data) > pktbuf.Size { // no packet is that long, and anyone could make it look like overload
		return false
	}
	start := ring.Place() * pktbuf.Size
	*slot = queuedDatagram{append(q.buffers[start:start:start+len(d.Data)], d.Data...), d.Path, now.Add(-time.Duration(d.Waited)), isUnknown}
	if isUnknown {
		q.unknown.Add(1)
	}
	ring.Push()
	ring.Publish()
	return true
}

// peek returns the oldest datagram, or nil. It is the reader's until pop.
func (q *datagramQueue) peek() *queuedDatagram {
	if ring := q.ring.Load(); ring != nil {
		return ring.Front()
	}
	return nil
}

func (q *datagramQueue) pop() {
	if q.peek().isUnknown {
		q.unknown.Add(-1)
	}
	q.ring.Load().Pop()
}

// deliver queues a datagram that the shard's socket has not received. Any goroutine may call it.
func (s *shard) deliver(d *udp.Datagram) bool {
	if !s.inbox.put(d, s.node.now()) {
		return false
	}
	s.scheduler.Notify(scheduler.InboxDatagram)
	return true
}

// readInbox gives up to a batch of delivered datagrams to the Mux, and returns their number.
func (s *shard) readInbox(batch []udp.Datagram, now mono.Time) (n int) {
	for d := s.inbox.peek(); d != nil && n < len(batch); d = s.inbox.peek() {
		batch[0] = udp.Datagram{Data: d.data, Path: d.path, Waited: int64(max(0, now.Sub(d.arrivedAt)))}
		s.mux.Receive(batch[:1], now)
		s.inbox.pop()
		n++
	}
	s.delivered += uint64(n)
	return n
}
