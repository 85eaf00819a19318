package budget

import (
	"maps"
	"sync"
	"time"
)

const (
	sweepInterval = 250 * time.Millisecond
	// fewSockets cannot hold enough to be worth waking an idle process for.
	fewSockets = 32
	// negligibleQueue is a send queue that Close leaves to the kernel.
	negligibleQueue = 8 << 10
	drainTimeout    = time.Minute
)

// socketSet measures the kernel's buffers of the connections in a budget. They also grow while the
// process reads and writes nothing, for example by segments that arrive out of order.
type socketSet struct {
	mu       sync.Mutex
	conns    map[*Conn]time.Time // with the time of Close, or zero
	draining bool                // the last sweep has left a closed connection
	sweeping bool
}

func (s *socketSet) add(c *Conn) {
	if c.socket == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.conns == nil {
		s.conns = map[*Conn]time.Time{}
	}
	s.conns[c] = time.Time{}
	s.scheduleSweep()
}

func (s *socketSet) remove(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.conns, c)
}

// drain closes a connection once its send queue is empty.
func (s *socketSet) drain(c *Conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns[c], s.draining = time.Now(), true
	s.scheduleSweep()
}

func (s *socketSet) scheduleSweep() {
	if !s.sweeping && (s.draining || len(s.conns) > fewSockets) {
		s.sweeping = true
		time.AfterFunc(sweepInterval, s.sweep)
	}
}

func (s *socketSet) sweep() {
	s.mu.Lock()
	conns := maps.Clone(s.conns)
	s.draining = false
	s.mu.Unlock()
	draining := false
	for c, closed := range conns {
		switch sending := c.chargeKernel(); {
		case closed.IsZero():
		case sending <= negligibleQueue || !c.IsCounted():
			_ = c.finishClose() // nobody is left to tell
		case time.Since(closed) > drainTimeout:
			c.Reset()
		default:
			draining = true
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sweeping, s.draining = false, s.draining || draining
	s.scheduleSweep()
}
