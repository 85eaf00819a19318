// Package sendqueue buffers datagrams for a stream that may be slower than their arrival rate.
//
// Create a [Queue] with [New] and call [Queue.Put].
//
// Guarantees:
//   - Put never blocks. A frame either goes whole into a bounded buffer or is dropped, as on a
//     congested link, and Put reports which.
//   - One goroutine writes the buffered frames in batches.
//   - A stream that fails, or stalls for too long, is closed.
//
// The package does no framing and never reads from the stream.
package sendqueue

import (
	"net"
	"sync"
	"time"
)

// Config is what a Queue is made of.
type Config struct {
	// Bytes may wait [256 KiB]: a quarter of a second of 8 Mbit/s. More would only make them late.
	Bytes int
	// Patience is how long one write may take [10 s].
	Patience time.Duration
}

// Queue is one stream's. The stream is closed with it.
type Queue struct {
	conn net.Conn
	cfg  Config
	gone chan struct{}

	mu     sync.Mutex
	come   sync.Cond
	filled []byte // waits
	ended  bool
}

// New begins to write to a stream.
func New(conn net.Conn, cfg Config) *Queue {
	if cfg.Bytes == 0 {
		cfg.Bytes = 256 << 10
	}
	if cfg.Patience == 0 {
		cfg.Patience = 10 * time.Second
	}
	s := &Queue{conn: conn, cfg: cfg, gone: make(chan struct{})}
	s.come.L = &s.mu
	go s.run()
	return s
}

// Put takes a frame, the parts of which follow each other, and copies it. False: there is no room for it, or the stream has ended.
func (s *Queue) Put(parts ...[]byte) bool {
	n := 0
	for _, p := range parts {
		n += len(p)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended || len(s.filled)+n > s.cfg.Bytes {
		return false
	}
	for _, p := range parts {
		s.filled = append(s.filled, p...)
	}
	s.come.Signal()
	return true
}

// Close ends the stream. What waits is lost. It returns when nothing is being written any more, and may be called twice.
func (s *Queue) Close() error {
	s.end()
	err := s.conn.Close()
	<-s.gone
	return err
}

func (s *Queue) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	s.come.Signal()
}

// run writes until the stream ends.
func (s *Queue) run() {
	defer close(s.gone)
	var b []byte
	for {
		s.mu.Lock()
		for len(s.filled) == 0 && !s.ended {
			s.come.Wait()
		}
		if s.ended {
			s.mu.Unlock()
			return
		}
		b, s.filled = s.filled, b[:0]
		s.mu.Unlock()
		_ = s.conn.SetWriteDeadline(time.Now().Add(s.cfg.Patience)) // fails on what is closed, as Write will
		if _, err := s.conn.Write(b); err != nil {
			s.end()
			_ = s.conn.Close() // whoever reads from it hears of it
			return
		}
	}
}
