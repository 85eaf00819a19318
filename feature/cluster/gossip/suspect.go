package gossip

import (
	"context"
	"net"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// Attempts are counted instead of timed, so that a pause of this process is not blamed on the peer.
const (
	hostAttempts     = 3
	exchangeAttempts = 2
)

// suspect is a process that memberlist has given up on. Its timers are short enough to expire on a
// node that only lacks CPU, so the process counts as running until verifyFailure agrees.
type suspect struct {
	process
	observation *observation // replaced in the view when gossip hears of the process again
}

func (v *view) markSuspect(name string) {
	v.change(func() {
		switch o := v.processes[name]; {
		case o == nil:
		case o.Reachable():
			o.unconfirmed, o.suspected = true, true
			v.suspects = append(v.suspects, suspect{o.process, o})
		default:
			o.fail()
		}
	})
}

func (v *view) takeSuspects() (suspects []suspect) {
	v.mu.Lock()
	defer v.mu.Unlock()
	suspects, v.suspects = v.suspects, nil
	return suspects
}

func (v *view) isSuspected(s suspect) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.processes[s.memberlistName()] == s.observation && s.observation.suspected
}

// verifyFailure marks a suspect as failed, unless it answers over a link until memberlist monitors it
// again.
func (a *agent) verifyFailure(ctx context.Context, s suspect) {
	for failures, listening := 0, a.probeHost(ctx, s); listening && failures < exchangeAttempts; {
		if !a.m.view.isSuspected(s) {
			return
		}
		r, err := a.m.exchange(ctx, s.ID, s.Link, exchangeRequest{})
		if failures++; err == nil && r.peer.Incarnation == s.Incarnation {
			failures = 0
			run.Sleep(ctx, tickInterval)
		}
	}
	if ctx.Err() == nil {
		a.m.view.change(s.observation.fail)
	}
}

// probeHost reports whether the suspect's port accepts a connection. Its kernel does that even when
// the process gets no CPU.
func (a *agent) probeHost(ctx context.Context, s suspect) bool {
	dialer := net.Dialer{Timeout: 3 * a.m.cfg.MaxRTT / 2}
	for range hostAttempts {
		if c, err := dialer.DialContext(ctx, "tcp", s.Link.String()); err == nil {
			c.Close()
			return true
		}
	}
	return false
}
