package transport

import (
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// settle is called after everything that may change which path is best, what state
// the session is in, or when it has to act next.
func (s *Session) settle(now mono.Time) {
	if s.over() {
		return
	}
	if s.mode == modeActive {
		s.choose(now)
		selectUnansweredPath(s, now)
		startClientHandshake(s)
		s.judge(now)
	}
	s.count()
	if !s.over() {
		s.schedule(now)
	}
}

// count keeps Mux.unsettled: how many sessions are about to find a way, or another one. A client that has had the time of a connection
// for it, such as one that never answers, is waited for no longer.
func (s *Session) count() {
	u := !s.over() && s.mode == modeActive &&
		(s.state == StateConnecting || s.nominating >= 0 || s.selected < 0 || s.paths[s.selected].generation != s.current.number)
	switch {
	case !u:
		s.seeksSince = 0
	case s.seeksSince == 0:
		s.seeksSince = s.mux.now
	default:
		u = s.mux.now < s.seeksSince.Add(s.mux.cfg.ConnectTimeout)
	}
	if u == s.unsettled {
		return
	}
	if s.unsettled = u; u {
		s.mux.unsettled++
	} else {
		s.mux.unsettled--
	}
}

// choose decides which path to nominate: the first that is proven; a better one
// that turns up soon; UDP in place of TCP or TURN; and another when the selected one dies. Besides, a path is
// never left: flapping costs more than the second-best path.
func (s *Session) choose(now mono.Time) {
	if s.role.yielded {
		s.follow(now)
		return
	}
	if n := s.nominating; n >= 0 {
		p := &s.paths[n]
		if p.valid && now.Sub(p.tx.began) < nominationPatience {
			return
		}
		if best := s.bestPath(n, now); best >= 0 {
			s.nominate(best, now, firstRetry)
		}
		return
	}
	cur := s.selected
	if cur < 0 || s.paths[cur].generation != s.current.number || s.role.unconfirmed {
		if best := s.bestPath(-1, now); best >= 0 && now >= s.paths[best].findNominationTime(s) {
			s.nominate(best, now, firstRetry)
		}
		return
	}
	best := s.bestPath(cur, now)
	if best < 0 {
		return
	}
	p, q := &s.paths[cur], &s.paths[best]
	switch {
	case s.dead(p, now):
		// The other one is proven, so media need not wait for the answer.
		s.selectPath(best, now)
		s.nominate(best, now, firstRetry)
	case q.priority > p.priority && now.Sub(s.selectedAt) < improveWithin && q.canReplace(p, s):
		s.nominate(best, now, firstRetry)
	case q.isDirectUDP() && !p.isDirectUDP() && q.priority > p.priority && now.Sub(max(s.changedAt, s.selectedAt)) >= returnAfter && now.Sub(q.consent) < time.Second:
		s.nominate(best, now, firstRetry)
	case s.suspect(p, q, now) && p.tx.kind == txNone:
		s.begin(cur, txCheck, firstRetry, now)
	}
}

func (p *path) isDirectUDP() bool { return p.addr.Way == udp.Wire && !p.relayed }

// dead reports whether the selected path is not worth staying on when there is
// another.
func (s *Session) dead(p *path, now mono.Time) bool {
	if now.Sub(p.heard) >= disconnectAfter || now.Sub(p.consent) >= consentExpiry {
		return true
	}
	t := &p.tx
	return t.kind != txNone && t.began >= p.heard && t.tries > 2 && now.Sub(t.began) >= probePatience+2*p.rtt
}

// suspect reports that q has been heard since p fell silent: the client may have
// got a new address from its NAT.
func (s *Session) suspect(p, q *path, now mono.Time) bool {
	return q.heard > p.heard && now.Sub(p.heard) >= suspectAfter
}

// selectPath sends media to path i from now on. With the first path of a new
// generation the old credentials end (RFC 8445 §9).
func (s *Session) selectPath(i int, now mono.Time) {
	if s.selected != i {
		s.mux.counters.PathChanges++
		s.changedAt = now
		ReportChange(s)
	}
	s.selected, s.role.unconfirmed = i, false
	if s.paths[i].generation != s.current.number {
		return
	}
	if s.selectedAt == 0 {
		s.selectedAt = now
	}
	if s.previous.used {
		s.dropOtherPaths(s.current.number)
		s.previous = generation{}
	}
}

// judge sets the state.
func (s *Session) judge(now mono.Time) {
	silent := now.Sub(s.heard) >= disconnectAfter
	switch {
	case s.selected >= 0 && now.Sub(aliveAt(s, &s.paths[s.selected])) >= consentExpiry:
		// choose would have left it for another.
		s.mux.counters.ConsentExpired++
		s.fail(now)
	case s.state == StateConnecting && s.Ready():
		s.setState(StateConnected, now)
	case s.state == StateConnecting && s.connectBy != 0 && now >= s.connectBy:
		s.fail(now)
	case s.state == StateConnected && (silent || s.selected < 0):
		s.connectBy = now.Add(consentExpiry)
		s.setState(StateDisconnected, now)
	case s.state == StateDisconnected && !silent && s.selected >= 0:
		s.setState(StateConnected, now)
	case s.state == StateDisconnected && s.selected < 0 && now >= s.connectBy:
		s.mux.counters.ConsentExpired++
		s.fail(now)
	}
}

// schedule computes when the session has to act next. Packets do not call it: the
// deadlines that they push back are computed anew when they come.
func (s *Session) schedule(now mono.Time) {
	due := mono.Never
	for i := range s.paths {
		p := &s.paths[i]
		if !p.used || p.inherited {
			continue
		}
		switch {
		case p.tx.kind != txNone:
			due = min(due, p.tx.next)
		case p.valid:
			due = min(due, Coarse(s.checkDue(i)))
		}
		switch {
		case p.valid:
			due = min(due, Coarse(p.consent.Add(consentExpiry)))
		case i == s.selected:
			due = min(due, Coarse(aliveAt(s, p).Add(consentExpiry)))
		default:
			due = min(due, Coarse(p.heard.Add(consentExpiry)))
		}
	}
	if s.mode == modeActive {
		due = min(due, s.choiceDue(now))
	}
	s.mux.timers.set(s, max(due, now.Add(time.Millisecond)))
}

// choiceDue is when choose or judge must look again.
func (s *Session) choiceDue(now mono.Time) mono.Time {
	due := mono.Never
	if s.unsettled {
		due = Coarse(s.seeksSince.Add(s.mux.cfg.ConnectTimeout))
	}
	if s.state == StateConnected {
		due = min(due, Coarse(s.heard.Add(disconnectAfter)))
	} else if s.connectBy > now {
		due = min(due, s.connectBy)
	}
	if _, at := findUnansweredPath(s, now); at > now {
		due = min(due, at)
	}
	if best := s.bestPath(-1, now); best >= 0 && s.paths[best].findNominationTime(s) > now {
		due = min(due, s.paths[best].findNominationTime(s))
	}
	if needsClientHello(s) {
		due = min(due, now.Add(connectRetry))
	}
	if s.selected < 0 {
		return due
	}
	p := &s.paths[s.selected]
	if best := s.bestPath(s.selected, now); best >= 0 && s.paths[best].heard > p.heard {
		if at := p.heard.Add(suspectAfter); at > now {
			due = min(due, at)
		}
		if at := p.heard.Add(disconnectAfter); at > now {
			due = min(due, at)
		}
	}
	return due
}

// tick does what is due for the session.
func (s *Session) tick(now mono.Time) {
	for i := range s.paths {
		s.tickPath(i, now)
	}
	s.settle(now)
	if s.over() {
		s.mux.timers.remove(s)
	}
}

func (s *Session) tickPath(i int, now mono.Time) {
	p := &s.paths[i]
	if !p.used || p.inherited {
		return
	}
	expired := p.valid && now.Sub(p.consent) >= consentExpiry
	if expired {
		p.valid = false
	}
	switch {
	case expired || now.Sub(max(p.heard, p.consent)) >= consentExpiry:
		if i != s.selected {
			s.dropPath(i)
			return
		}
		p.tx = transaction{}
		if s.nominating == i {
			s.nominating = -1
		}
	case p.tx.kind != txNone && now >= p.tx.next:
		s.retry(i, now)
	case p.tx.kind == txNone && p.valid && now >= s.checkDue(i):
		s.begin(i, txCheck, provenRetry, now)
	}
}
