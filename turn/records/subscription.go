package records

import (
	"context"
	"maps"
	"slices"
	"time"
)

const (
	// maxChanges is how many changed allocations a subscription remembers before it starts over.
	maxChanges = 1 << 14
	// batchSize is the size after which a batch takes no further frame.
	batchSize = 1 << 17
)

// MaxBatchSize bounds Batch.Frames.
const MaxBatchSize = batchSize + maxFrameSize

// Batch is a part of a snapshot, or some changes.
type Batch struct {
	// Frames is for [Store.Merge]. It may be empty, and is valid until the next batch.
	Frames []byte
	// Encoded is a time at or before the encoding of the frames.
	Encoded time.Time
	// Position says that this batch and the earlier ones have all changes up to there.
	Position uint64
	// BeginsSnapshot and EndsSnapshot mark the first and the last batch of a snapshot.
	BeginsSnapshot, EndsSnapshot bool

	count int
}

// Subscription yields a snapshot of a store and then its changes. It remembers only which allocations
// have changed, and encodes their records when they are read. One goroutine may read it.
type Subscription struct {
	store   *Store
	include func(*Record) bool
	woken   chan struct{}

	// Under the store's lock.
	changed       map[string]struct{}
	needsSnapshot bool

	queue          []string
	inSnapshot     bool
	position, goal uint64 // before and after the queue
	buffer         []byte
}

// Subscribe returns a subscription to the records that include accepts; nil accepts all. The caller closes it.
func (s *Store) Subscribe(include func(*Record) bool) *Subscription {
	s.shared.Store(true)
	return s.addSubscription(include)
}

func (s *Store) addSubscription(include func(*Record) bool) *Subscription {
	sub := &Subscription{store: s, include: include, woken: make(chan struct{}, 1), needsSnapshot: true}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.subscriptions = append(s.subscriptions, sub)
	return sub
}

// Close ends the subscription.
func (sub *Subscription) Close() {
	s := sub.store
	s.mu.Lock()
	defer s.mu.Unlock()
	s.subscriptions = slices.DeleteFunc(s.subscriptions, func(other *Subscription) bool { return other == sub })
}

// publish tells the subscriptions of a change. The lock is held.
func (s *Store) publish(id string) {
	s.position++
	for _, sub := range s.subscriptions {
		switch {
		case sub.needsSnapshot:
		case len(sub.changed) >= maxChanges:
			sub.changed, sub.needsSnapshot = nil, true
		case sub.changed == nil:
			sub.changed = map[string]struct{}{id: {}}
		default:
			sub.changed[id] = struct{}{}
		}
		select {
		case sub.woken <- struct{}{}:
		default:
		}
	}
}

// Next waits for a batch. It fails only when the context ends.
func (sub *Subscription) Next(ctx context.Context) (Batch, error) {
	for {
		if b, ok := sub.takeBatch(); ok {
			return b, nil
		}
		select {
		case <-sub.woken:
		case <-ctx.Done():
			return Batch{}, ctx.Err()
		}
	}
}

// takeBatch returns the next batch if there is one.
func (sub *Subscription) takeBatch() (b Batch, ok bool) {
	if len(sub.queue) == 0 {
		if !sub.fillQueue() {
			sub.queue = nil
			if cap(sub.buffer) > 4096 { // an idle subscription keeps little memory
				sub.buffer = nil
			}
			return b, false
		}
		b.BeginsSnapshot = sub.inSnapshot
	}
	b.Encoded = time.Now()
	s, now := sub.store, stampEncoding()
	b.Frames = sub.buffer[:0]
	for ; len(sub.queue) > 0 && len(b.Frames) < batchSize; sub.queue = sub.queue[1:] {
		if r := s.findCurrent(sub.queue[0]); r != nil && (sub.include == nil || sub.include(r)) {
			b.Frames = appendFrame(b.Frames, s.owner, now, r)
			b.count++
		}
	}
	if len(sub.queue) == 0 {
		b.EndsSnapshot, sub.position = sub.inSnapshot, sub.goal
	}
	sub.buffer, b.Position = b.Frames, sub.position
	return b, true
}

func (sub *Subscription) fillQueue() bool {
	s := sub.store
	s.mu.Lock()
	changed, snapshot := sub.changed, sub.needsSnapshot
	if !snapshot && len(changed) == 0 {
		s.mu.Unlock()
		return false
	}
	sub.changed, sub.needsSnapshot, sub.goal = nil, false, s.position
	s.mu.Unlock()
	if sub.inSnapshot = snapshot; snapshot {
		sub.queue = s.listIDs()
	} else {
		sub.queue = slices.AppendSeq(make([]string, 0, len(changed)), maps.Keys(changed))
	}
	return true
}
