package relay

import (
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
)

// letter is a datagram for the server.
type letter struct {
	from netip.AddrPort
	data []byte
}

// letterSize is what most datagrams fit into; longer ones have memory of their own.
const letterSize = 2048

var letters = sync.Pool{New: func() any { return &letter{data: make([]byte, 0, letterSize)} }}

// mailbox holds what an engine leaves to the server, until that has time. It bounds how much: more is dropped.
type mailbox struct {
	most int

	mu     sync.Mutex
	some   sync.Cond
	queue  []*letter
	closed bool

	startDrain func() // nil: a reader calls get
	draining   bool
}

func (m *mailbox) open(most int) {
	m.most = most
	m.some.L = &m.mu
}

// put copies a datagram, and counts it before anybody can have it; false: there is no room.
func (m *mailbox) put(from netip.AddrPort, data []byte, count *atomic.Uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed || len(m.queue) >= m.most {
		return false
	}
	count.Add(1)
	l := letters.Get().(*letter)
	l.from, l.data = from, append(l.data[:0], data...)
	m.queue = append(m.queue, l)
	m.notifyReader()
	return true
}

// notifyReader is called with the lock.
func (m *mailbox) notifyReader() {
	if m.startDrain == nil {
		m.some.Signal()
	} else if !m.draining && len(m.queue) > 0 {
		m.draining = true
		m.startDrain()
	}
}

// drainQueue passes datagrams to a handler until none is left.
func (m *mailbox) drainQueue(handle func(from netip.AddrPort, b []byte)) {
	for {
		m.mu.Lock()
		queue := m.queue
		m.queue, m.draining = nil, len(queue) > 0
		m.mu.Unlock()
		if len(queue) == 0 {
			return
		}
		for _, l := range queue {
			handle(l.from, l.data)
			if cap(l.data) == letterSize {
				letters.Put(l)
			}
		}
	}
}

// get waits for a datagram and copies what b holds of it.
func (m *mailbox) get(b []byte) (int, netip.AddrPort, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(m.queue) == 0 && !m.closed {
		m.some.Wait()
	}
	if m.closed {
		return 0, netip.AddrPort{}, net.ErrClosed
	}
	l := m.queue[0]
	m.queue[0] = nil
	if m.queue = m.queue[1:]; len(m.queue) == 0 {
		m.queue = nil // most have no second one for a long time
	}
	n, from := copy(b, l.data), l.from
	if cap(l.data) == letterSize {
		letters.Put(l)
	}
	return n, from, nil
}

func (m *mailbox) close() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed, m.queue = true, nil
	m.some.Broadcast()
}
