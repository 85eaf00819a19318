package transport

import (
	"net/netip"
	"time"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// Contact describes how the connectivity checks between this node and one client fare. Comparing it
// between a session and its standbys tells a fault of a node from one of the client.
type Contact struct {
	Session SessionID
	// Addr is the client's address; zero if it is unknown, or the client uses this node's TURN server.
	Addr netip.Addr
	// Answering reports whether the client has answered the last check: on the selected path, or on
	// any path of a standby.
	Answering bool
	// Expected reports whether the client has this node's candidate and should answer.
	Expected bool
	// Connecting reports whether the session's owner has yet to connect.
	Connecting bool
	// The times since the last authenticated packet, answer to a check, and transmission of a check;
	// mono.Never if there was none.
	SinceHeard, SinceAnswer, SinceCheck time.Duration
}

// NewContact describes an active session at the time now.
func NewContact(now mono.Time, s *Session) Contact {
	const never = time.Duration(mono.Never)
	c := Contact{
		Session: s.id, Connecting: s.state == StateConnecting, Expected: !s.over() && s.connectBy != 0,
		SinceHeard: never, SinceAnswer: never, SinceCheck: never,
	}
	for i := range s.paths {
		p := &s.paths[i]
		if !p.used || p.inherited || s.selected >= 0 && i != s.selected {
			continue
		}
		heard := now.Sub(p.heard)
		if heard < c.SinceHeard && p.addr.Way != udp.Inside {
			c.Addr = p.addr.Remote.Addr()
		}
		c.SinceHeard = min(c.SinceHeard, heard)
		if p.sent != 0 {
			c.SinceCheck = min(c.SinceCheck, now.Sub(p.sent))
		}
		if p.valid {
			c.SinceAnswer = min(c.SinceAnswer, now.Sub(p.consent))
		}
		// A publisher need not answer checks.
		c.Answering = c.Answering || p.valid && p.consent >= p.asked || s.role.publishOnly && i == s.selected && heard < time.Second
	}
	return c
}

// Contact describes the standby's session at the time now.
func (b *Standby) Contact(now mono.Time) Contact {
	c := NewContact(now, b.s)
	c.Connecting, c.Expected = !b.owner.connected, b.offered && !b.s.silent && b.owner.addr.Remote.IsValid()
	return c
}
