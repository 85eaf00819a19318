package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
)

const (
	pacerBurst          = 10 * time.Millisecond  // the largest burst, as a time at the pacing rate
	minPacerBurst       = 3000                   // the burst that is allowed at any rate, in bytes
	maxPacerDebt        = time.Second / 2        // the most that unpaced packets, such as audio, can delay video
	maxQueueDelay       = 400 * time.Millisecond // a camera packet that waits longer is no longer useful
	maxPausedQueueDelay = time.Second            // replaces maxQueueDelay while the pacer is paused
	maxScreenQueueDelay = 8 * time.Second        // replaces both for screens: a dropped frame would only have to be sent again
	maxQueuedPackets    = 1024                   // in each of the two queues
	initialQueueSize    = 2                      // most queues only ever hold the end of a frame
	retainedQueueSize   = 16                     // a queue of this capacity, a frame or two, is never freed
	queueRetention      = 2 * time.Second        // how long a larger queue is kept after it was last needed
)

// queuedPacket is a packet in the pacer, with the decision of layer selection. It gets its sequence
// number only when it is sent, so dropping it leaves no gap.
type queuedPacket struct {
	leg     *Leg
	from    *Layer
	id      uint32 // from.id when the packet was queued
	p       packet // holds a reference to its buffer
	verdict layer.Verdict
	stamp   layer.Stamp
	at      mono.Time // when the packet was queued
}

// packetQueue is a first-in, first-out queue of packets.
type packetQueue struct {
	queue []queuedPacket // a ring, allocated on demand
	head  int
	n     int

	fullAt mono.Time // when it last held more than retainedQueueSize packets
}

// pacer is a token bucket that limits video to the pacing rate of one peer. Most packets find
// credit and are never queued. Audio is never queued, but it uses credit.
type pacer struct {
	paused     bool        // no video is sent, so that a queue on the path can drain
	resumedAt  mono.Time   // when the last pause ended
	rate       bwe.Bitrate // 0 means unlimited
	credit     int64       // bytes that may be sent now; negative after audio or a large packet
	refilledAt mono.Time   // when credit was last updated

	// Screen packets have their own queue, which is served only when the cameras' is empty, because a
	// large screen frame could delay a camera for seconds. Cameras cannot starve a screen for long:
	// their packets are dropped after maxQueueDelay.
	cameras, screens packetQueue
}

// setRate sets the pacing rate, and pauses or resumes the pacer.
func (q *pacer) setRate(rate bwe.Bitrate, shut bool, now mono.Time) {
	if q.paused && !shut {
		q.resumedAt = now
	}
	q.rate, q.paused = rate, shut
	q.cameras.shrink(now)
	q.screens.shrink(now)
}

// refill adds the credit that has accrued since the last call.
func (q *pacer) refill(now mono.Time) {
	if q.rate == 0 {
		return
	}
	gap := min(now.Sub(q.refilledAt), time.Second)
	q.refilledAt = now
	q.credit = max(q.credit, -q.rate.BytesIn(maxPacerDebt))
	q.credit = min(q.credit+q.rate.BytesIn(gap), q.maxCredit())
}

// canSendNow reports whether a packet of leg may be sent without being queued.
func (q *pacer) canSendNow(leg *Leg, now mono.Time) bool {
	return q.hasCredit(now) && leg.queue.packets == 0 && q.cameras.n == 0 && (q.screens.n == 0 || !leg.selection.view.Screen)
}

// canSendBurst reports whether size bytes for leg, usually one frame, may be sent without being
// queued. A frame may overdraw the credit slightly, because the subscriber could not decode it
// until its queued tail arrived. Later packets repay the overdraft.
func (q *pacer) canSendBurst(leg *Leg, size int, now mono.Time) bool {
	return q.canSendNow(leg, now) && (q.rate == 0 || int64(size) <= q.credit+q.maxOverdraft())
}

// maxCredit returns the largest burst, in bytes.
func (q *pacer) maxCredit() int64 { return max(minPacerBurst, q.rate.BytesIn(pacerBurst)) }

// maxOverdraft returns how many bytes the end of a frame or a retransmission may overdraw.
func (q *pacer) maxOverdraft() int64 { return q.maxCredit() / 2 }

// hasCredit reports whether the pacer allows a media packet now.
func (q *pacer) hasCredit(now mono.Time) bool {
	q.refill(now)
	return !q.paused && (q.rate == 0 || q.credit > 0)
}

// hasRTXCredit reports whether the pacer allows a retransmission now. Retransmissions may overdraw
// the credit, which gives them priority over queued media.
func (q *pacer) hasRTXCredit(now mono.Time) bool {
	q.refill(now)
	return !q.paused && (q.rate == 0 || q.credit > -q.maxOverdraft())
}

// spend charges a sent packet to the credit.
func (q *pacer) spend(size int) {
	if q.rate != 0 {
		q.credit -= int64(size)
	}
}

// hasQueued reports whether any packet is queued.
func (q *pacer) hasQueued() bool { return q.cameras.n > 0 || q.screens.n > 0 }

// findQueue returns the queue that holds the packets of leg.
func (q *pacer) findQueue(leg *Leg) *packetQueue {
	if leg.queue.isScreen {
		return &q.screens
	}
	return &q.cameras
}

// enqueue queues a packet. It returns false if the queue is full, or if its oldest packet has
// waited too long. When a pause ends, the waiting time starts again from zero.
func (q *pacer) enqueue(x queuedPacket, now mono.Time) bool {
	x.leg.queue.chooseQueue(x.leg.selection.view.Screen)
	w := q.findQueue(x.leg)
	if w.n > 0 {
		at := w.queue[w.head].at
		waited, limit := now.Sub(max(at, q.resumedAt)), maxQueueDelay
		if q.paused {
			waited, limit = now.Sub(at), maxPausedQueueDelay
		}
		if x.leg.queue.isScreen {
			limit = maxScreenQueueDelay
		}
		if waited > limit {
			return false
		}
	}
	if !w.push(x, now) {
		return false
	}
	x.p.buf.Retain()
	x.leg.queue.recordEnqueued(x.verdict)
	return true
}

// dequeue returns the next packet if there is credit for it. The caller releases its buffer.
func (q *pacer) dequeue(now mono.Time) (queuedPacket, bool) {
	if !q.hasQueued() || !q.hasCredit(now) {
		return queuedPacket{}, false
	}
	return q.pop()
}

// pop returns the next packet regardless of credit. The caller releases its buffer.
func (q *pacer) pop() (queuedPacket, bool) {
	if !q.hasQueued() {
		return queuedPacket{}, false
	}
	w := &q.cameras
	if w.n == 0 {
		w = &q.screens
	}
	x := w.pop()
	x.leg.queue.recordDequeued(x.verdict)
	return x, true
}

// nextSendAt returns when the next queued packet may be sent, or mono.Never.
func (q *pacer) nextSendAt() mono.Time {
	if !q.hasQueued() {
		return mono.Never
	}
	return q.nextCreditAt(0)
}

// nextCreditAt returns when a packet that may overdraw the credit by slack bytes can be sent. It
// returns mono.Never during a pause, whose end is not known in advance.
func (q *pacer) nextCreditAt(slack int64) mono.Time {
	if q.paused {
		return mono.Never
	}
	if q.rate == 0 || q.credit > -slack {
		return q.refilledAt
	}
	wait := q.rate.TimeFor(1-slack-q.credit) + time.Nanosecond
	return q.refilledAt.Add(max(wait, quantum)) // avoid a wake-up for each packet
}

// dropLeg drops the queued packets of leg, and returns their number.
func (q *pacer) dropLeg(leg *Leg, now mono.Time) (n int) {
	if leg.queue.packets == 0 {
		return 0
	}
	w, kept := q.findQueue(leg), 0
	for i := range w.n {
		x := w.get(i)
		if x.leg == leg {
			if x.id == x.from.id {
				leg.applyVerdict(x.from, &x.p, layer.Drop, x.stamp, now)
			}
			x.p.buf.Release()
			*x = queuedPacket{}
			n++
			continue
		}
		if kept != i {
			*w.get(kept) = *x
			*x = queuedPacket{}
		}
		kept++
	}
	w.n = kept
	leg.queue.recordDropped()
	return n
}

// get returns the packet at position i, where 0 is the oldest.
func (w *packetQueue) get(i int) *queuedPacket { return &w.queue[(w.head+i)%len(w.queue)] }

// push appends a packet. It returns false if the queue is full.
func (w *packetQueue) push(x queuedPacket, now mono.Time) bool {
	if w.n == len(w.queue) {
		if w.n >= maxQueuedPackets {
			return false
		}
		grown := make([]queuedPacket, max(initialQueueSize, 2*len(w.queue)))
		for i := range w.n {
			grown[i] = *w.get(i)
		}
		w.queue, w.head = grown, 0
	}
	*w.get(w.n) = x
	if w.n++; w.n > retainedQueueSize {
		w.fullAt = now
	}
	return true
}

// pop removes and returns the oldest packet.
func (w *packetQueue) pop() queuedPacket {
	x := w.queue[w.head]
	w.queue[w.head] = queuedPacket{}
	w.head = (w.head + 1) % len(w.queue)
	w.n--
	return x
}

// shrink frees a large queue that is empty and has not been needed for queueRetention.
func (w *packetQueue) shrink(now mono.Time) {
	if w.n == 0 && len(w.queue) > retainedQueueSize && now.Sub(w.fullAt) > queueRetention {
		w.queue, w.head = nil, 0
	}
}
