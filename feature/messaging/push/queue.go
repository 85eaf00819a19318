package push

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	maxQueued           = 50_000 // several devices of each member of the largest space
	maxQueuedPerAccount = 100
	// maxRequests bounds the requests in progress.
	maxRequests = 64
)

// queue sends the deliveries of each account one at a time, so that an account with slow endpoints
// occupies one request and delays only itself.
type queue struct {
	attempt func(context.Context, delivery) (retryDelay time.Duration)
	slots   chan struct{}
	workers sync.WaitGroup

	mu      sync.Mutex
	waiting map[string][]delivery // by account; an account has a worker while it has an entry
	count   int
}

func newQueue(attempt func(context.Context, delivery) time.Duration) *queue {
	return &queue{attempt: attempt, slots: make(chan struct{}, maxRequests), waiting: map[string][]delivery{}}
}

// add merges a delivery with a waiting one of the same device and space. It reports false if the
// queue is full.
func (q *queue) add(ctx context.Context, d delivery) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting, running := q.waiting[d.to.account]
	if i := slices.IndexFunc(waiting, func(w delivery) bool { return w.to.device == d.to.device && w.message.Space == d.message.Space }); i >= 0 {
		if supersedes(d.message, waiting[i].message) {
			d.collapsible = d.collapsible && waiting[i].collapsible
			waiting[i] = d
		}
		return true
	}
	// A retry is exempt: it had a place, and each account has at most one in progress.
	if d.failures == 0 && (q.count >= maxQueued || len(waiting) >= maxQueuedPerAccount) {
		return false
	}
	q.waiting[d.to.account] = append(waiting, d)
	q.count++
	if !running {
		q.workers.Go(func() { q.drain(ctx, d.to.account) })
	}
	return true
}

func (q *queue) drain(ctx context.Context, account string) {
	for {
		select {
		case q.slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		d, ok := q.take(account)
		var delay time.Duration
		if ok {
			delay = q.attempt(ctx, d)
		}
		if <-q.slots; !ok {
			return
		}
		if delay > 0 {
			d.failures++
			q.add(ctx, d)
			run.Sleep(ctx, delay)
		}
	}
}

// take returns the next delivery of an account, or ends its worker.
func (q *queue) take(account string) (delivery, bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := q.waiting[account]
	if len(waiting) == 0 {
		delete(q.waiting, account)
		return delivery{}, false
	}
	q.waiting[account] = waiting[1:]
	q.count--
	return waiting[0], true
}

func (q *queue) removeDevices(devices []string) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for account, waiting := range q.waiting {
		q.waiting[account] = slices.DeleteFunc(waiting, func(d delivery) bool { return slices.Contains(devices, d.to.device) })
		q.count -= len(waiting) - len(q.waiting[account])
	}
}

func (q *queue) length() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.count
}

// wait returns when the workers have ended, which they do with their context.
func (q *queue) wait() { q.workers.Wait() }
