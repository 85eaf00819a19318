package run

import "sync"

// Bell wakes everybody who waits for something to have changed. The zero Bell is ready; its methods may be called from any goroutine.
type Bell struct {
	mu   sync.Mutex
	next chan struct{} // nil: nobody waits
}

// Wait returns a channel that is closed when it rings next. Take it before looking for what it tells of.
func (b *Bell) Wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}

// Ring wakes those who wait now.
func (b *Bell) Ring() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}
