package transport

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// The clockwork of ICE here. RFC 8445 §14.3 would start at 500 ms; a client's
// first packet waits for these checks, and there are few of them, each to an
// address that has just asked.
const (
	firstRetry       = 50 * time.Millisecond
	provenRetry      = 2 * Grain // of a check on a proven path: its answer may wait for what else the thread does
	longestRetry     = 1600 * time.Millisecond
	takeoverInterval = 20 * time.Millisecond
	takeoverTries    = 10 // then it backs off: a busy node must not repeat thousands of nominations
	triesUnproven    = 5  // of a check on a path that never answered
	triesProven      = 7

	consentInterval = 5 * time.Second // RFC 7675 §5.1
	standbyInterval = 2500 * time.Millisecond
	consentExpiry   = 30 * time.Second // RFC 7675 §5.1

	disconnectAfter    = 5 * time.Second
	probeAfter         = 2500 * time.Millisecond // silence of the selected path before it is asked
	suspectAfter       = 500 * time.Millisecond  // the same while another path is livelier
	probePatience      = 600 * time.Millisecond  // unanswered for so long: dead, if there is another
	nominationPatience = time.Second
	improveWithin      = 5 * time.Second  // better paths are taken this long after the first
	returnAfter        = 15 * time.Second // and direct UDP from this long after the last change

	pathQuiet      = 10 * time.Second // an unselected path may be replaced after this
	newPathCost    = 500 * time.Millisecond
	nominationJump = 256
)

// trigger makes a triggered check (RFC 8445 §7.3.1.4) on path i unless it is proven
// or being checked.
func (s *Session) trigger(i int, now mono.Time) {
	p := &s.paths[i]
	if !p.used || p.inherited || p.valid || p.tx.kind != txNone || s.silent {
		return
	}
	s.begin(i, txCheck, firstRetry, now)
}

// nominate makes path i the nominated one, with a value above all before
// (draft-thatcher-ice-renomination). Clients without renomination go by
// USE-CANDIDATE and the pair's priority.
func (s *Session) nominate(i int, now mono.Time, wait time.Duration) {
	if n := s.nominating; n >= 0 && n != i {
		s.paths[n].tx = transaction{}
	}
	if s.paths[i].needsNomination(s) {
		s.nomination++
	}
	s.nominating = i
	s.begin(i, txNominate, wait, now)
	if s.paths[i].tx.kind == txNone {
		s.nominating = -1
	}
}

// begin starts a transaction on path i, in place of one that may be outstanding.
func (s *Session) begin(i int, kind txKind, wait time.Duration, now mono.Time) {
	p := &s.paths[i]
	g := s.generationOf(p)
	if g == nil || g.remoteKey == nil {
		p.tx = transaction{} // before the answer: SetRemote triggers it
		return
	}
	p.asked = now
	p.patience = s.mux.jitter(probeAfter)
	p.tx = transaction{kind: kind, began: now, wait: wait, value: s.nomination}
	if !s.mux.draw(p.tx.id[:]) {
		p.tx = transaction{}
		return
	}
	s.transmit(p, g, now)
}

// buildCheck begins a Binding request (RFC 8445 §7.2.2) in a new reservation.
func (p *path) buildCheck(s *Session, g *generation, id stun.TxID) stun.Builder {
	m := s.mux
	b := stun.Append(m.reserve(stunRoom)[:0], stun.BindingRequest, id)
	b.Username(g.username)
	b.Priority(m.peerReflexivePriority(p.addr))
	if s.role.yielded {
		b.ICEControlled(tieBreaker)
	} else {
		b.ICEControlling(tieBreaker)
	}
	return b
}

// transmit sends the outstanding check of p, for the first time or again.
func (s *Session) transmit(p *path, g *generation, now mono.Time) {
	m, t := s.mux, &p.tx
	b := p.buildCheck(s, g, t.id)
	if t.kind == txNominate && t.value != 0 {
		b.UseCandidate()
		b.Nomination(t.value)
		m.counters.Nominations++
	}
	m.commit(b.End(g.remoteKey, true), p.addr)
	m.counters.Checks++
	if t.kind == txNominate && t.value == 0 { // see needsNomination
		m.out.Commit(copy(m.reserve(len(switchMarker)), switchMarker), p.addr)
	}

	p.sent = now
	t.tries++
	t.next = now.Add(t.wait)
	switch {
	case t.wait != takeoverInterval:
		t.wait = min(2*t.wait, longestRetry)
	case t.tries >= takeoverTries:
		t.wait = firstRetry
	}
}

// retry repeats or ends the outstanding check of path i.
func (s *Session) retry(i int, now mono.Time) {
	p := &s.paths[i]
	tries := triesProven
	if !p.valid {
		tries = triesUnproven
	}
	if s.role.publishOnly && !p.valid && s.nominating == i && p.tx.tries >= takeoverTries+triesProven {
		p.tx, s.nominating, s.role.unconfirmed = transaction{}, -1, true // no timeout would end this nomination
		return
	}
	g := s.generationOf(p)
	if g == nil || g.remoteKey == nil || (p.tx.kind == txCheck && p.tx.tries >= tries) {
		p.tx = transaction{}
		p.next = now.Add(s.mux.jitter(s.checkInterval()))
		return
	}
	s.transmit(p, g, now)
}

// scaleTakeoverInterval returns the time until a takeover's nomination is repeated. On a shard with
// many sessions the responses wait behind the other activations, which repetitions would delay further.
func scaleTakeoverInterval(sessions int) time.Duration {
	return min(max(takeoverInterval, time.Duration(sessions)*time.Millisecond/2), 10*takeoverInterval)
}

// checkInterval is the time between checks of a proven path.
func (s *Session) checkInterval() time.Duration {
	if s.mode == modeStandby {
		return standbyInterval
	}
	return consentInterval
}

// checkDue is when a proven path without an outstanding check gets the next one.
func (s *Session) checkDue(i int) mono.Time {
	p := &s.paths[i]
	if i != s.selected {
		return p.next
	}
	// A silent selected path is asked early: half of the time until the client
	// counts as disconnected.
	return min(p.next, max(p.heard, p.asked).Add(p.patience))
}
