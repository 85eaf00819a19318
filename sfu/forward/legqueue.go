package forward

import (
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// legQueue is the part of a Leg that tracks its packets in the subscriber's pacer. The pacer stores
// the packets, because all legs of a subscriber share its link.
type legQueue struct {
	packets     int  // how many are queued
	isScreen    bool // they are in the pacer's queue for screens, not the one for cameras
	hasKeyFrame bool // they include the first packet of the key frame with which the leg starts a layer

	screenKeyTimestamp uint32    // the publisher's timestamp of the last screen key frame that left the queue
	lateUntil          mono.Time // until then, the screen counts as too late for lip sync; see screenLate
}

// chooseQueue selects the pacer's queue for the next packet. The choice changes only while nothing
// is queued, so that the leg's packets stay in order.
func (q *legQueue) chooseQueue(isScreen bool) {
	if q.packets == 0 {
		q.isScreen = isScreen
	}
}

func (q *legQueue) recordEnqueued(verdict layer.Verdict) {
	q.packets++
	q.hasKeyFrame = q.hasKeyFrame || verdict == layer.Begin
}

func (q *legQueue) recordDequeued(verdict layer.Verdict) {
	q.packets--
	q.hasKeyFrame = q.hasKeyFrame && verdict != layer.Begin
}

// recordDropped records that the pacer has dropped all of the leg's packets.
func (q *legQueue) recordDropped() { q.packets, q.hasKeyFrame = 0, false }

// recordScreenPacket records how long a screen packet has waited, and whether it starts a key frame.
func (q *legQueue) recordScreenPacket(queued *queuedPacket, now mono.Time) {
	if now.Sub(queued.at) > screenLate {
		q.lateUntil = now.Add(screenLateMemory)
	}
	if queued.p.info.Key {
		q.screenKeyTimestamp = queued.p.h.Timestamp
	}
}

// clearLateness forgets the queueing delay of the previous track.
func (q *legQueue) clearLateness() { q.lateUntil = 0 }

// enqueuePacket queues a packet in the pacer. If the packet starts a new layer, the leg's queued
// packets and deferred retransmissions are dropped first. If the queue is full or too slow, all of
// the leg's packets are dropped, and the leg waits for a key frame.
func (p *Peer) enqueuePacket(queued queuedPacket, now mono.Time) {
	if queued.verdict == layer.Begin {
		p.router.Counters.PacerDropped += uint64(p.out.pace.dropLeg(queued.leg, now))
		p.out.dropDeferredRTX(queued.leg)
	}
	if p.out.pace.enqueue(queued, now) {
		p.router.Counters.Paced++
		p.router.timers.sooner(p, p.out.pace.nextSendAt())
		return
	}
	p.router.Counters.PacerDropped += uint64(p.out.pace.dropLeg(queued.leg, now)) + 1
	queued.leg.restart(now)
	queued.leg.requestKeyFrame(now)
}

// sendPaced sends queued packets for as long as the pacer has credit.
func (p *Peer) sendPaced(now mono.Time) {
	for {
		queued, ok := p.out.pace.dequeue(now)
		if !ok {
			return
		}
		if queued.leg.queue.isScreen && queued.verdict != layer.Drop {
			queued.leg.noteScreenPacket(&queued, now)
		}
		p.sendQueued(&queued, now)
	}
}

// sendQueued sends a packet that has left the pacer's queue, unless its layer has since been bound
// to another stream. It releases the packet's buffer.
func (p *Peer) sendQueued(queued *queuedPacket, now mono.Time) {
	if queued.id == queued.from.id && p.sess.Ready() {
		queued.leg.applyVerdict(queued.from, &queued.p, queued.verdict, queued.stamp, now)
		if queued.leg.selection.view.Screen && queued.from.ring != nil {
			queued.from.ring.Put(queued.p.ext, queued.p.buf, now) // refresh the history: a screen packet may have waited for seconds, and NACKs start only now
		}
	}
	queued.p.buf.Release()
}

// SendAll sends all of the peer's queued packets at once, ignoring the pacing rate. Call it before
// a handover: the next node does not get these packets, and would not ask the publisher for them.
func (p *Peer) SendAll(now mono.Time) {
	p.router.releaseHeld(now)
	p.out.pace.setRate(0, false, now)
	p.sendDeferredRTX(now)
	p.sendPaced(now)
}
