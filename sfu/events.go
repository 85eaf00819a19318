package sfu

import "sync"

// eventQueues delivers events to the Observer. A queue has a goroutine while it has events, and is
// unbounded: its writers must never wait, and are limited by what participants may do.
type eventQueues struct {
	observer     Observer
	byConference bool // false: all events are in one queue
	running      sync.WaitGroup

	mu     sync.Mutex
	queues map[string][]Event // those that have a goroutine
	closed bool
}

func (q *eventQueues) put(e Event) {
	var key string
	if q.byConference {
		key = e.Conference
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return
	}
	waiting, running := q.queues[key]
	if q.queues[key] = append(waiting, e); !running {
		q.running.Go(func() { q.deliverEvents(key) })
	}
}

func (q *eventQueues) deliverEvents(key string) {
	for {
		q.mu.Lock()
		batch := q.queues[key]
		if q.queues[key] = nil; len(batch) == 0 {
			delete(q.queues, key)
		}
		q.mu.Unlock()
		if len(batch) == 0 {
			return
		}
		for _, e := range batch {
			q.observer.Event(e)
		}
	}
}

// close returns when the queued events have been delivered.
func (q *eventQueues) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.running.Wait()
}
