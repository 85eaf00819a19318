package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

// On a link that loses much a repair is lost as often as anything else, and the receiver finds out only a round trip later, when the
// picture has stood still for two. So what is sent again goes twice there: a second time echoDelay after the first, behind the end of
// a short burst of losses. That costs such a link at most as many bytes more as it loses, and others nothing.
//
// The last packet of a picture goes twice without being asked for, where the link has room to spare: that it is lost shows only with
// the next picture, so that its repair is late by as much, and one more failure makes people see it.
const (
	echoDelay = 10 * time.Millisecond
	maxEchoes = 64 // that wait for one peer
)

// echo is a packet that goes a second time.
type echo struct {
	leg    *Leg
	number int64
	at     mono.Time
}

// scheduleDuplicate lets what left as number go a second time, if the link is such that it is worth it. A queue on the path says that packets are
// lost for want of room: more of them would make it worse.
func (l *Leg) scheduleDuplicate(number int64, now mono.Time) {
	o := &l.peer.out
	if now >= l.lossyUntil || o.est != nil && o.est.ShouldPauseVideo() || len(o.duplicates) >= maxEchoes {
		return
	}
	if o.duplicates == nil {
		o.duplicates = make([]echo, 0, maxEchoes)
	}
	o.duplicates = append(o.duplicates, echo{leg: l, number: number, at: now.Add(echoDelay)})
	l.peer.router.timers.sooner(l.peer, now.Add(echoDelay))
}

// sendEchoes sends the echoes that are due, as far as the link has room for them.
func (p *Peer) sendEchoes(now mono.Time) {
	o, sent := &p.out, 0
	for _, e := range o.duplicates {
		if e.at > now {
			break
		}
		sent++
		if !p.ready() || !o.pace.hasRTXCredit(now) || !o.budget.allows(&o.budget.redundancy, now) {
			continue
		}
		if size := e.leg.sendRTX(e.number, 0, false, now); size > 0 {
			o.budget.redundancy.credit -= int64(size)
			p.router.Counters.Echoed++
		}
	}
	if sent > 0 {
		kept := copy(o.duplicates, o.duplicates[sent:])
		clear(o.duplicates[kept:])
		o.duplicates = o.duplicates[:kept]
	}
}

// nextEcho returns when the next echo is due.
func (o *sender) nextEcho() mono.Time {
	if len(o.duplicates) == 0 {
		return mono.Never
	}
	return o.duplicates[0].at
}

// deferRetransmission lets a repair wait for room on the link. While packets wait in the pacer they use up all room there is as it comes, so that a
// request finds none whenever it comes: without a place of its own in front of them what the receiver stands still for would be sent
// last of all.
func (l *Leg) deferRetransmission(number int64, now mono.Time) {
	o := &l.peer.out
	for _, e := range o.deferredRTX {
		if e.leg == l && e.number == number {
			return
		}
	}
	if len(o.deferredRTX) >= maxEchoes {
		return
	}
	if o.deferredRTX == nil {
		o.deferredRTX = make([]echo, 0, maxEchoes)
	}
	o.deferredRTX = append(o.deferredRTX, echo{leg: l, number: number, at: now})
	l.peer.router.timers.sooner(l.peer, max(o.pace.nextCreditAt(o.pace.maxOverdraft()), now))
}

// dropDeferredRTX gives up the repairs that wait for leg: it begins anew with a key frame, and of the pictures before none is missed.
func (o *sender) dropDeferredRTX(leg *Leg) {
	kept := o.deferredRTX[:0]
	for _, e := range o.deferredRTX {
		if e.leg != leg {
			kept = append(kept, e)
		}
	}
	clear(o.deferredRTX[len(kept):])
	o.deferredRTX = kept
}

func (o *sender) mayRetransmit(now mono.Time) bool {
	return o.pace.hasRTXCredit(now) && o.budget.allows(&o.budget.retransmissions, now)
}

// sendDeferredRTX sends the repairs that waited for room, as far as there is some now, and returns when there is more.
func (p *Peer) sendDeferredRTX(now mono.Time) mono.Time {
	o, done := &p.out, 0
	for _, e := range o.deferredRTX {
		if !o.mayRetransmit(now) {
			break
		}
		done++
		if p.ready() && now.Sub(e.at) <= maxQueueDelay {
			e.leg.retransmit(e.number, now)
		}
	}
	if done > 0 {
		kept := copy(o.deferredRTX, o.deferredRTX[done:])
		clear(o.deferredRTX[kept:])
		o.deferredRTX = o.deferredRTX[:kept]
	}
	if len(o.deferredRTX) == 0 {
		return mono.Never
	}
	if o.budget.limited && o.budget.retransmissions.credit <= 0 {
		return max(o.pace.nextCreditAt(o.pace.maxOverdraft()), now.Add(echoDelay))
	}
	return max(o.pace.nextCreditAt(o.pace.maxOverdraft()), now.Add(quantum))
}
