package signaling

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// outputHold implements output commit for one room: while it holds, each frame, HTTP response and
// LifeEvent is marked with the number of the next checkpoint, and waits until that is committed. No
// client can then have seen state that the standby lacks.
type outputHold struct {
	lives     *lives
	pending   chan struct{} // see Meeting.Pending
	committed atomic.Uint64 // written under mu

	// mu may be taken under the lock of the room or of a Link.
	mu      sync.Mutex
	state   holdState
	next    uint64           // number of the next checkpoint
	links   map[*Link]uint64 // with the mark of their last held frame
	events  []heldLifeEvent
	changed chan struct{} // closed at the next commit; nil if nothing waits for it
}

type holdState uint8

const (
	passing   holdState = iota
	holding             // until release
	stopped             // passing for good: the Service is shutting down
	frozen              // holding for good: output after the last checkpoint is never sent
	abandoned           // all output is dropped
)

type heldLifeEvent struct {
	LifeEvent
	checkpoint uint64
}

// holdMark says which commit a frame waits for. With the zero value it waits for none.
type holdMark struct {
	hold       *outputHold
	checkpoint uint64
}

func (m holdMark) isCommitted() bool { return m.hold == nil || m.hold.committed.Load() >= m.checkpoint }

func newOutputHold(l *lives) *outputHold {
	return &outputHold{lives: l, pending: make(chan struct{}, 1), next: 1}
}

func (h *outputHold) isPassing() bool { return h.state == passing || h.state == stopped }

// requestCheckpoint signals Meeting.Pending.
func (h *outputHold) requestCheckpoint() {
	select {
	case h.pending <- struct{}{}:
	default:
	}
}

// markFrame returns the mark of a frame that l is about to queue, and false if the frame must be
// dropped. The Link's lock is held.
func (h *outputHold) markFrame(l *Link) (holdMark, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isPassing() || h.state == abandoned {
		return holdMark{}, h.state != abandoned
	}
	if h.links == nil {
		h.links = map[*Link]uint64{}
	}
	h.links[l] = h.next
	return holdMark{h, h.next}, true
}

// noteLife passes an event to the Witness once the state that it reports is committed.
func (h *outputHold) noteLife(e LifeEvent) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.lives.to == nil || h.state == frozen || h.state == abandoned:
	case h.isPassing():
		h.lives.note(e)
	case len(h.events) >= waitingLife:
		h.lives.missed.Add(1)
	default:
		e.At = time.Now()
		h.events = append(h.events, heldLifeEvent{e, h.next})
		h.requestCheckpoint()
	}
}

// awaitCommit returns when the present state is committed. The caller must not be in an operation.
func (h *outputHold) awaitCommit(ctx context.Context) error {
	h.requestCheckpoint() // for standbys with ICE state only, which hold nothing back
	h.mu.Lock()
	defer h.mu.Unlock()
	for checkpoint := h.next; !h.isPassing() && h.committed.Load() < checkpoint; {
		if h.state == abandoned || h.state == frozen && checkpoint == h.next {
			return refuseMoved()
		}
		if h.changed == nil {
			h.changed = make(chan struct{})
			h.requestCheckpoint()
		}
		changed := h.changed
		h.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		if h.mu.Lock(); ctx.Err() != nil {
			return ctx.Err()
		}
		if checkpoint == h.next {
			h.requestCheckpoint()
		}
	}
	return nil
}

func (h *outputHold) start() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.state == passing {
		h.state = holding
	}
}

// cut returns the number of a checkpoint that covers all output so far. The room's lock is held.
func (h *outputHold) cut(freeze bool) uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	if freeze && h.state != abandoned {
		if h.isPassing() {
			h.committed.Store(h.next)
		}
		h.state = frozen
	}
	h.next++
	return h.next - 1
}

// commit sends the output up to a checkpoint.
func (h *outputHold) commit(checkpoint uint64) {
	h.mu.Lock()
	links := h.advance(checkpoint)
	h.mu.Unlock()
	flushLinks(links)
}

// release sends all output and enters the state to, which is passing or stopped.
func (h *outputHold) release(to holdState) {
	h.mu.Lock()
	if h.state == holding || h.state == passing {
		h.state = to
		h.next++
	}
	links := h.advance(h.next - 1)
	h.mu.Unlock()
	flushLinks(links)
}

// advance returns the links that may have frames to send. The lock is held.
func (h *outputHold) advance(checkpoint uint64) []*Link {
	if h.state == abandoned || checkpoint <= h.committed.Load() {
		return nil
	}
	h.committed.Store(checkpoint)
	h.wakeWaiters()
	sent := 0
	for ; sent < len(h.events) && h.events[sent].checkpoint <= checkpoint; sent++ {
		h.lives.note(h.events[sent].LifeEvent)
	}
	h.events = slices.Delete(h.events, 0, sent)
	links := slices.Collect(maps.Keys(h.links))
	maps.DeleteFunc(h.links, func(_ *Link, last uint64) bool { return last <= checkpoint })
	return links
}

// abandon drops the held output and returns the links that had some.
func (h *outputHold) abandon() []*Link {
	h.mu.Lock()
	defer h.mu.Unlock()
	links := slices.Collect(maps.Keys(h.links))
	h.state, h.links, h.events = abandoned, nil, nil
	h.wakeWaiters()
	return links
}

func (h *outputHold) wakeWaiters() {
	if h.changed != nil {
		close(h.changed)
		h.changed = nil
	}
}

func flushLinks(links []*Link) {
	for _, l := range links {
		l.flushCommitted()
	}
}
