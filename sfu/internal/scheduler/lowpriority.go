package scheduler

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// While media flows, the low-priority queue is read at intervals between these two.
const (
	minLowPriorityInterval = 2 * time.Millisecond
	maxLowPriorityInterval = 25 * time.Millisecond
)

// lowPriorityQueue decides when a shard reads the socket's second queue, which receives
// transport-wide feedback, receiver reports and STUN. Fifty subscribers send 500 feedback packets a
// second, and waking up for each would cost more than handling it.
//
//   - While media flows, the shard reads the queue when it is awake for another reason, and at least
//     every maxLowPriorityInterval.
//   - Without media, it reads the queue at multiples of transport.Grain, when its timers are due too.
//   - If such a read finds nothing, the shard is idle. It stops polling, and the next datagram wakes it.
//   - While ICE connects a session on any shard, each datagram wakes it.
type lowPriorityQueue struct {
	mediaAt      mono.Time // when the shard last received media
	emptiedAt    mono.Time // when a read last emptied the queue
	hadDatagrams bool      // that read found datagrams
	unfinished   bool      // the last read left datagrams in the queue
	urgent       bool      // a datagram wakes the shard, and the queue is read in the next round
}

func (q *lowPriorityQueue) isDue(now mono.Time) bool {
	return q.urgent || now >= q.emptiedAt.Add(minLowPriorityInterval)
}

func (q *lowPriorityQueue) recordRead(now mono.Time, n int, emptied bool) {
	if emptied {
		q.emptiedAt, q.hadDatagrams, q.urgent = now, n > 0 || q.unfinished, false
	}
	q.unfinished = !emptied
}

func (q *lowPriorityQueue) hasMedia(now mono.Time) bool {
	return now.Sub(q.mediaAt) <= maxLowPriorityInterval
}

func (q *lowPriorityQueue) isIdle(now mono.Time) bool { return !q.hasMedia(now) && !q.hadDatagrams }

// nextReadAt returns when the shard must wake up to read the queue, or mono.Never if a datagram wakes it.
func (q *lowPriorityQueue) nextReadAt(now mono.Time) mono.Time {
	switch {
	case q.urgent:
		return mono.Never
	case q.hasMedia(now):
		return q.emptiedAt.Add(maxLowPriorityInterval)
	}
	return transport.Coarse(now + 1)
}
