package turn

import (
	"container/heap"
	"time"
)

const (
	// meterInterval is how often the counters of a flow with a bandwidth limit are read. Deadlines are
	// rounded up to it, so that they share their wake-ups.
	meterInterval = 250 * time.Millisecond
	// expiryMargin is how long before its end a flow is removed, so that the server has not forgotten it by then.
	expiryMargin = 2 * meterInterval
)

// deadlineHeap orders allocations by the time of their next review. It implements heap.Interface.
type deadlineHeap []*allocation

func (h deadlineHeap) Len() int           { return len(h) }
func (h deadlineHeap) Less(i, j int) bool { return h[i].reviewAt.Before(h[j].reviewAt) }

func (h deadlineHeap) Swap(i, j int) {
	h[i], h[j] = h[j], h[i]
	h[i].heapIndex, h[j].heapIndex = i, j
}

func (h *deadlineHeap) Push(x any) {
	a := x.(*allocation)
	a.heapIndex, *h = len(*h), append(*h, a)
}

func (h *deadlineHeap) Pop() any {
	last := len(*h) - 1
	a := (*h)[last]
	(*h)[last], *h = nil, (*h)[:last]
	return a
}

// findDeadline returns how long the channels need no review, or false if only an event can change them.
func (a *allocation) findDeadline(now time.Time) (wait time.Duration, due bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	consider := func(at time.Time) {
		if !due || at.Sub(now) < wait {
			wait, due = at.Sub(now), true
		}
	}
	for _, c := range a.channels {
		switch {
		case c.offloaded && a.user.limited():
			consider(now)
		case c.offloaded:
			consider(c.expires.Add(-expiryMargin))
			consider(a.expires.Add(-expiryMargin))
		case !c.until.IsZero():
			consider(c.until)
		}
	}
	return max(0, wait), due
}

// scheduleReview replaces an allocation's deadline.
func (m *flowManager) scheduleReview(a *allocation) {
	if !a.reviewAt.IsZero() {
		heap.Remove(&m.deadlines, a.heapIndex)
		a.reviewAt = time.Time{}
	}
	now := time.Now()
	if wait, due := a.findDeadline(now); due {
		a.reviewAt = now.Add(wait + meterInterval - time.Duration(now.Add(wait).UnixNano())%meterInterval)
		heap.Push(&m.deadlines, a)
	}
	if len(m.deadlines) > 0 && m.deadlines[0] == a {
		m.timer.Reset(a.reviewAt.Sub(now))
	}
}

// reviewNextDue reviews one allocation whose deadline has passed. If there is none, it sets the timer.
func (m *flowManager) reviewNextDue() bool {
	m.lockWork()
	defer m.work.Unlock()
	if len(m.deadlines) == 0 {
		return false
	}
	if wait := time.Until(m.deadlines[0].reviewAt); wait > 0 {
		m.timer.Reset(wait)
		return false
	}
	m.reviewAllocation(m.deadlines[0], false)
	return true
}
