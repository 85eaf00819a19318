package transport

import (
	"net/netip"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// replication is the part of a session that concerns its copies on other nodes.
type replication struct {
	inherited int  // the owner's selected path, on a standby; -1 for none
	silent    bool // a standby that records checks without answering them
	keyless   bool // taken over without SRTP keys: it fails as soon as the client is heard
	udpOnly   bool // a standby whose client reaches the owner over UDP: it keeps no TCP connection
	reported  bool // the Watcher has been told since the last checkpoint
}

// ReportChange tells the Watcher that s needs a new checkpoint, unless it already knows.
func ReportChange(s *Session) {
	if w := s.mux.cfg.Watcher; w != nil && !s.reported {
		s.reported = true
		w.Changed(s)
	}
}

// Settled reports whether s has selected a path under its current ICE credentials.
func Settled(s *Session) bool {
	return s.selected >= 0 && s.paths[s.selected].generation == s.current.number
}

// Standby keeps a candidate pair between this node and the client of another node's session valid,
// so that this node can take the session over by a nomination. It holds no SRTP keys before Load.
//
// The standby's candidate has a higher priority than the owner's. It therefore answers no check
// before the owner has connected, since Chromium would send its ClientHello here, and none of a
// client in the controlling role, which would nominate it.
type Standby struct {
	s     *Session
	owner ownerPath

	offered bool // it was a standby before the client connected, so the first offer had its candidate
}

// ownerPath is the path that the owner of a session has selected.
type ownerPath struct {
	connected  bool
	addr       udp.Path // zero if there is none, or if it does not use the owner's UDP socket
	generation uint8
	priority   uint32 // of the client's candidate
}

// NewStandby makes a standby from a checkpoint, with or without keys. It refuses a session that is
// already in m.
func NewStandby(m *Mux, c Checkpoint, now mono.Time) (*Standby, error) {
	m.now = now
	s, err := m.decode(c.Expose(), 0)
	if err != nil {
		m.counters.BadCheckpoints++
		return nil, err
	}
	b := &Standby{s: s}
	b.noteOwner(s)
	b.offered = !b.owner.connected
	s.forget()
	s.standBy()
	if _, err := m.admit(s); err != nil {
		return nil, err
	}
	return b, nil
}

// noteOwner reads the owner's state from a decoded checkpoint.
func (b *Standby) noteOwner(n *Session) {
	b.owner = ownerPath{connected: n.state != StateConnecting}
	if n.selected >= 0 {
		p := &n.paths[n.selected]
		b.owner.addr, b.owner.generation, b.owner.priority = p.addr, p.generation, p.remote
	}
	b.s.silent = !b.owner.connected || n.role.yielded
	b.s.udpOnly = b.owner.addr.Remote.IsValid() && b.owner.generation == n.current.number
}

// Session returns the session, which is closed to end the standby.
func (b *Standby) Session() *Session { return b.s }

// Update applies a later checkpoint and discards its keys. Validated paths stay.
func (b *Standby) Update(c Checkpoint, now mono.Time) error {
	err := b.Load(c, 0, now)
	b.s.forget()
	return err
}

// Load is Update that keeps the keys, in preparation for Activate. See Mux.Restore for skip.
func (b *Standby) Load(c Checkpoint, skip uint64, now mono.Time) error {
	s := b.s
	s.mux.now = now
	if s.mode != modeStandby || s.over() {
		return ErrNotStandby
	}
	n, err := decodeUpdate(s, c, skip)
	if err != nil {
		return err
	}
	b.noteOwner(n)
	for i := range s.paths {
		if s.udpOnly && s.paths[i].addr.Way == udp.Stream {
			s.dropPath(i)
		}
	}
	applyUpdate(s, n, now)
	return nil
}

// Probe checks the client at the address where the owner reaches it, unless a path is valid. Clients
// check a candidate only when they learn it, so a node that was restarted or absent must begin. It
// succeeds unless the client's NAT maps or filters by destination.
func (b *Standby) Probe(now mono.Time) {
	s, remote := b.s, b.owner.addr.Remote
	s.mux.now = now
	if s.silent || s.over() || !remote.IsValid() || b.owner.generation != s.current.number || s.bestPath(-1, now) >= 0 {
		return
	}
	for i := range s.paths {
		if p := &s.paths[i]; p.from(b.owner.addr) && p.generation == b.owner.generation {
			s.trigger(i, now)
			s.settle(now)
			return
		}
	}
	if i := s.takePath(udp.Path{Remote: remote}, b.owner.generation, now); i >= 0 {
		s.paths[i].heard = now.Add(-disconnectAfter) // any path on which the client is heard is better
		s.trigger(i, now)
		s.settle(now)
	}
}

// Unreached reports whether the client is connected to the owner over UDP, would follow a nomination,
// and has no validated pair with this node.
func (b *Standby) Unreached(now mono.Time) bool {
	return !b.s.silent && b.owner.addr.Remote.IsValid() && b.s.bestPath(-1, now) < 0
}

// Client returns the address at which the owner reaches the client over UDP, if it does.
func (b *Standby) Client() netip.AddrPort { return b.owner.addr.Remote }

// Activate takes the session over after Load. It reports whether the client can be expected to
// follow; if not, the caller should restart ICE.
//
// With sameSocket, this process has inherited the frozen owner's socket and continues on its
// selected path without a nomination.
//
// A session without keys cannot continue, because the DTLS handshake and the certificate are the
// previous owner's. It fails as soon as its client is known to be there, so that the client rejoins.
func (b *Standby) Activate(sameSocket bool, now mono.Time) (follows bool) {
	s := b.s
	s.mux.now, s.silent, s.udpOnly = now, false, false
	if s.mode != modeStandby || s.over() {
		return false
	}
	if s.send == nil {
		s.mode, s.keyless = modeActive, true
		if !s.fingerprint.IsZero() { // otherwise the timeout starts with the answer
			s.connectBy = now.Add(s.mux.cfg.ConnectTimeout)
		}
		for i := range s.paths {
			if s.paths[i].used {
				s.fail(now)
			}
		}
		s.settle(now)
		return true
	}
	if sameSocket && b.resume(now) {
		return true
	}
	best := s.bestPath(-1, now)
	follows = best >= 0 && b.expectsMoveTo(&s.paths[best])
	_ = s.Activate(now) // without a path it waits for the client's next check
	for i := range s.paths {
		s.trigger(i, now)
	}
	s.settle(now)
	return follows
}

// expectsMoveTo reports whether the client will move from the owner's path to p.
func (b *Standby) expectsMoveTo(p *path) bool {
	switch {
	case p.relayed && p.priority == 0: // through a LostRelay
		return false
	case !p.needsNomination(b.s):
		return true
	case p.relayed:
		return p.addr.Remote == b.owner.addr.Remote
	case !b.owner.addr.Remote.IsValid():
		return p.addr.Way == udp.Stream
	}
	// Firefox selects the nominated pair of the highest priority, whatever the nomination value, so it
	// does not move to a local address that it prefers less.
	return p.remote == 0 || localPreference(p.remote) >= localPreference(b.owner.priority)
}

// AdoptAssociation says that the Handshaker has imported the session's DTLS association.
func (b *Standby) AdoptAssociation() { b.s.handshake = handshakeDone }

// Fail takes over a session that had failed on the owner. The handler is not told.
func (b *Standby) Fail() {
	b.s.mode = modeActive
	b.s.end(StateFailed)
}

// localPreference extracts the local preference from the PRIORITY of a check (RFC 8445 §5.1.2.1). The
// type preference says nothing there: Firefox varies it between checks of one candidate.
func localPreference(priority uint32) uint16 { return uint16(priority >> 8) }

// resume continues on the owner's selected path.
func (b *Standby) resume(now mono.Time) bool {
	s := b.s
	if !b.owner.addr.Remote.IsValid() {
		return false
	}
	i := s.takePath(b.owner.addr, b.owner.generation, now)
	if i < 0 {
		return false
	}
	p := &s.paths[i]
	p.valid, p.named, p.consent, p.heard = true, s.role.yielded, now, now
	p.remote, p.priority = b.owner.priority, pairPriority(s.mux.localPriority(p.addr), b.owner.priority)
	p.next, p.patience = now.Add(s.mux.jitter(consentInterval)), s.mux.jitter(probeAfter)
	for j := range s.paths {
		if s.paths[j].inherited {
			s.dropPath(j)
		}
	}
	s.mode, s.heard = modeActive, now
	s.send.Release()
	s.selectedAt = now.Add(-improveWithin) // the choice of the path is final
	s.selectPath(i, now)
	s.settle(now)
	return true
}

// recordCheck notes the path of an authenticated check that a silent standby does not answer. The
// standby checks that path itself once the owner has connected.
//
// An aggressive nomination gets a temporary error (RFC 8489 §6.3.4) instead of silence. aiortc cancels
// its unanswered checks when it connects, and then never selects their pairs; a failed pair it checks again.
func recordCheck(s *Session, a udp.Path, g *generation, msg *stun.Message, now mono.Time) {
	if s.role.peerOffers && msg.UseCandidate() {
		b := stun.Append(s.mux.reserve(stunRoom)[:0], stun.BindingError, msg.Tx)
		b.ErrorCode(stun.CodeServerError, "Server Error")
		s.mux.commit(b.End(g.localKey, true), a)
	}
	i := s.takePath(a, g.number, now)
	if i < 0 {
		return
	}
	p := &s.paths[i]
	p.rankByCheck(s.mux, msg)
	p.heard = now
	s.settle(now)
}
