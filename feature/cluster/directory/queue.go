package directory

import "sync"

// queue holds announcements for one slow consumer. Only the latest one of each room is kept.
type queue struct {
	ready chan struct{} // signalled after a push

	mu      sync.Mutex
	pending map[string]announcement
}

func newQueue() *queue {
	return &queue{ready: make(chan struct{}, 1), pending: map[string]announcement{}}
}

func (q *queue) push(a announcement) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.pending[a.Room] = a
	q.signal()
}

// requeue puts announcements back, unless later ones have arrived.
func (q *queue) requeue(all []announcement) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, a := range all {
		if _, ok := q.pending[a.Room]; !ok {
			q.pending[a.Room] = a
		}
	}
	q.signal()
}

func (q *queue) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// drain removes and returns all announcements.
func (q *queue) drain() []announcement {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := make([]announcement, 0, len(q.pending))
	for _, a := range q.pending {
		all = append(all, a)
	}
	clear(q.pending)
	return all
}
