package calls

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

const (
	// RingTime is how long a call rings.
	RingTime = 45 * time.Second
	// lease is how long a member stays in a call without renewing. It covers a reload or a failover.
	lease = 45 * time.Second
	// ringingLease replaces it while an unanswered call rings, so that a lost caller soon stops ringing.
	ringingLease     = 12 * time.Second
	renewalsPerLease = 3
)

// call is the stored state of a call. Times are in microseconds since 1970.
type call struct {
	space, caller     string
	sequence          int64
	started, answered int64
	parties           []party
	cardDeleted       bool
}

type party struct {
	account, state    string
	expires, attended int64
}

func (p party) is(state string, now int64) bool { return p.state == state && now < p.expires }

func (c *call) hasParty(state string, now int64) bool {
	return slices.ContainsFunc(c.parties, func(p party) bool { return p.is(state, now) })
}

// end makes everyone leave, which also stops the ringing.
func (c *call) end(now int64) {
	for i := range c.parties {
		if p := &c.parties[i]; p.is(wire.PartyJoined, now) {
			p.state, p.attended = wire.PartyLeft, now
		}
	}
}

func (c *call) selectLease(now int64) time.Duration {
	if c.answered == 0 && c.hasParty(wire.PartyRinging, now) {
		return ringingLease
	}
	return lease
}

// describe returns the call as an account sees it, with all timeouts applied.
func (c *call) describe(account string, now int64) wire.CallState {
	out := wire.CallState{
		Space: c.space, Sequence: c.sequence, Caller: c.caller, Started: time.UnixMicro(c.started).UTC(),
		Active: c.hasParty(wire.PartyJoined, now), Answered: c.answered != 0, Parties: []wire.CallParty{},
	}
	validFor := lease.Microseconds()
	for _, p := range c.parties {
		switch {
		case p.is(wire.PartyJoined, now), out.Active && p.is(wire.PartyRinging, now):
			validFor = min(validFor, p.expires-now)
		case p.state == wire.PartyJoined:
			p.state = wire.PartyLeft
		case p.state == wire.PartyRinging:
			p.state = wire.PartyMissed
			out.Unseen = out.Unseen || p.account == account
		}
		if out.Answered {
			out.Seconds = max(out.Seconds, (p.attended-c.answered)/time.Second.Microseconds())
		}
		out.Parties = append(out.Parties, wire.CallParty{Account: p.account, State: p.state})
	}
	if out.Active {
		out.ValidForMs, out.RenewInMs = validFor/1000+1, c.selectLease(now).Milliseconds()/renewalsPerLease
	}
	return out
}

// selectSubject returns the account whose part a change affects. A member of another installation is
// in the meeting without its account, so the members who see it there act for it.
func (c *call) selectSubject(actor string, in wire.CallChange, now int64) (string, error) {
	if in.Account == "" {
		return actor, nil
	}
	present := slices.ContainsFunc(c.parties, func(p party) bool { return p.account == actor && p.is(wire.PartyJoined, now) })
	if !present || wire.DomainOf(in.Account) == wire.DomainOf(actor) || in.Action != wire.CallRenew && in.Action != wire.CallLeave {
		return "", wire.Errorf(wire.CodeForbidden, "only a member in the call can renew or leave for a member of another organization")
	}
	return in.Account, nil
}

// applyChange returns the account's new part. An action that another device has overtaken, such as
// declining an answered call, has no effect.
func (c *call) applyChange(account string, in wire.CallChange, now int64) (party, error) {
	active := c.hasParty(wire.PartyJoined, now)
	i := slices.IndexFunc(c.parties, func(p party) bool { return p.account == account })
	switch {
	case in.Action == wire.CallJoin && !active, in.Action == wire.CallRenew && c.cardDeleted:
		return party{}, wire.Errorf(wire.CodeConflict, "the call has ended")
	case in.Action == wire.CallJoin && i < 0:
		i, c.parties = len(c.parties), append(c.parties, party{account: account})
	case i < 0, in.Action == wire.CallRenew && c.parties[i].attended == 0:
		return party{}, wire.Errorf(wire.CodeConflict, "you are not in this call")
	}
	p := &c.parties[i]
	ringing := active && p.is(wire.PartyRinging, now)
	switch in.Action {
	case wire.CallJoin, wire.CallRenew: // renew also resumes a call whose meeting has outlasted an outage
		if c.answered == 0 && (in.Answered || account != c.caller) {
			c.answered = now
		}
		p.state, p.attended, p.expires = wire.PartyJoined, now, now+c.selectLease(now).Microseconds()
	case wire.CallLeave:
		if p.is(wire.PartyJoined, now) {
			p.state, p.attended = wire.PartyLeft, now
		}
	case wire.CallDecline:
		if ringing {
			p.state = wire.PartyDeclined
		}
	case wire.CallAcknowledge:
		if p.state == wire.PartyRinging && !ringing {
			p.state = wire.PartyMissed
		}
	}
	return *p, nil
}
