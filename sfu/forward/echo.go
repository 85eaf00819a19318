package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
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

// echo lets what left as number go a second time, if the link is such that it is worth it. A queue on the path says that packets are
// lost for want of room: more of them would make it worse.
func (l *Leg) echo(number int64, now mono.Time) {
	o := &l.peer.out
	if now >= l.lossyUntil || o.est != nil && o.est.Congested() || len(o.echoes) >= maxEchoes {
		return
	}
	if o.echoes == nil {
		o.echoes = make([]echo, 0, maxEchoes)
	}
	o.echoes = append(o.echoes, echo{leg: l, number: number, at: now.Add(echoDelay)})
	l.peer.router.timers.sooner(l.peer, now.Add(echoDelay))
}

// sendEchoes sends the echoes that are due, as far as the link has room for them.
func (p *Peer) sendEchoes(now mono.Time) {
	o, sent := &p.out, 0
	for _, e := range o.echoes {
		if e.at > now {
			break
		}
		sent++
		if !p.ready() || !o.pace.spares(now) || !o.budget.allows(&o.budget.redundancy, now) {
			continue
		}
		if size := e.leg.again(e.number, 0, bwe.NoProbe, now); size > 0 {
			o.budget.redundancy.credit -= int64(size)
			p.router.Counters.Echoed++
		}
	}
	if sent > 0 {
		kept := copy(o.echoes, o.echoes[sent:])
		clear(o.echoes[kept:])
		o.echoes = o.echoes[:kept]
	}
}

// nextEcho returns when the next echo is due.
func (o *sender) nextEcho() mono.Time {
	if len(o.echoes) == 0 {
		return mono.Never
	}
	return o.echoes[0].at
}

// later lets a repair wait for room on the link. While packets wait in the pacer they use up all room there is as it comes, so that a
// request finds none whenever it comes: without a place of its own in front of them what the receiver stands still for would be sent
// last of all.
func (l *Leg) later(number int64, now mono.Time) {
	o := &l.peer.out
	for _, e := range o.held {
		if e.leg == l && e.number == number {
			return
		}
	}
	if len(o.held) >= maxEchoes {
		return
	}
	if o.held == nil {
		o.held = make([]echo, 0, maxEchoes)
	}
	o.held = append(o.held, echo{leg: l, number: number, at: now})
	l.peer.router.timers.sooner(l.peer, max(o.pace.room(o.pace.slack()), now))
}

// forgetHeld gives up the repairs that wait for leg: it begins anew with a key frame, and of the pictures before none is missed.
func (o *sender) forgetHeld(leg *Leg) {
	kept := o.held[:0]
	for _, e := range o.held {
		if e.leg != leg {
			kept = append(kept, e)
		}
	}
	clear(o.held[len(kept):])
	o.held = kept
}

func (o *sender) mayRetransmit(now mono.Time) bool {
	return o.pace.spares(now) && o.budget.allows(&o.budget.retransmissions, now)
}

// sendHeld sends the repairs that waited for room, as far as there is some now, and returns when there is more.
func (p *Peer) sendHeld(now mono.Time) mono.Time {
	o, done := &p.out, 0
	for _, e := range o.held {
		if !o.mayRetransmit(now) {
			break
		}
		done++
		if p.ready() && now.Sub(e.at) <= pacerPatient {
			e.leg.repairNow(e.number, now)
		}
	}
	if done > 0 {
		kept := copy(o.held, o.held[done:])
		clear(o.held[kept:])
		o.held = o.held[:kept]
	}
	if len(o.held) == 0 {
		return mono.Never
	}
	if o.budget.limited && o.budget.retransmissions.credit <= 0 {
		return max(o.pace.room(o.pace.slack()), now.Add(echoDelay))
	}
	return max(o.pace.room(o.pace.slack()), now.Add(quantum))
}
