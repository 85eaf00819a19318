package transport

import (
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// In a cluster, a relayed client has allocations on several nodes. A session prefers the one on its
// own node, so that only the loss of that node interrupts it. See docs/design/failover.md.

// RelayLocator recognizes the TURN allocations of a cluster. It is called on the Mux's thread.
type RelayLocator interface {
	// IsRelayed reports whether addr may be the relayed address of an allocation on any node. Local
	// says that it is known to be one on this node. The result is false outside a cluster.
	IsRelayed(addr netip.AddrPort, local bool) bool
}

const (
	// attrGoogNetworkInfo is in every check of libwebrtc (draft-thatcher-ice-network-cost).
	attrGoogNetworkInfo stun.AttrType = 0xc057

	// localRelayWait is how long a nomination of another node's relay waits for this node's.
	localRelayWait = 300 * time.Millisecond

	// switchMarker is a datagram that is not STUN and that its receiver drops (RFC 7983 §7).
	switchMarker = "\xff\xff\xff\xff"
)

// rankByCheck sets the properties of p from a check of the client.
func (p *path) rankByCheck(m *Mux, msg *stun.Message) {
	p.remote, _ = msg.Priority()
	local, claimsHost := p.addr.Way == udp.Inside, p.remote>>24 == hostPriority>>24
	p.relayed = m.cfg.Relays != nil && p.addr.Way != udp.Stream && !claimsHost && m.cfg.Relays.IsRelayed(p.addr.Remote, local)
	priority := p.remote
	if p.relayed { // PRIORITY has the type preference of a peer-reflexive candidate (RFC 8445 §7.1.1)
		_, p.followsData = msg.Attr(attrGoogNetworkInfo)
		if priority &= 1<<24 - 1; local {
			priority |= 1 << 24
		}
	}
	p.priority = pairPriority(m.localPriority(p.addr), priority)
}

// needsNomination reports whether the client moves to p only for a nomination. Until its first one,
// libwebrtc prunes no pair and sends on the one on which it last received data, so a relayed session
// gets none (RFC 8445 §12.1) and keeps its pairs through every relay.
func (p *path) needsNomination(s *Session) bool {
	return !p.followsData || s.nomination != 0 || s.role.peerOffers
}

// findNominationTime returns when p may become the first selected path of its generation.
func (p *path) findNominationTime(s *Session) mono.Time {
	if p.relayed && p.addr.Way == udp.Wire && p.needsNomination(s) {
		return p.made.Add(localRelayWait)
	}
	return 0
}

// canReplace reports whether the client would move from the path old to p. After a nomination,
// browsers do not move to a relay that they prefer less.
func (p *path) canReplace(old *path, s *Session) bool {
	return !p.relayed || !p.needsNomination(s) || old.relayed && localPreference(p.remote) > localPreference(old.remote)
}

// LostRelay is the set of addresses of a node whose TURN allocations have probably ended.
type LostRelay []netip.Addr

func (r LostRelay) carries(p *path) bool {
	return p.used && p.relayed && p.addr.Way == udp.Wire && slices.Contains(r, p.addr.Remote.Addr())
}

// Avoid moves a session, or a standby's, away from the relay. Its paths rank last until the client
// checks them again. The result is false if the client needs an ICE restart to leave the relay.
func (r LostRelay) Avoid(s *Session, now mono.Time) (follows bool) {
	s.mux.now = now
	affected := !s.over() && s.selected >= 0 && r.carries(&s.paths[s.selected])
	for i := range s.paths {
		if p := &s.paths[i]; r.carries(p) {
			p.priority = 0
		} else if affected && p.valid && now.Sub(p.heard) < 2*consentInterval {
			p.heard = now // an idle path is heard too seldom for bestPath
		}
	}
	if !affected || s.role.yielded {
		return true
	}
	best := s.bestPath(s.selected, now)
	if best < 0 || r.carries(&s.paths[best]) {
		return false
	}
	follows = s.paths[best].canReplace(&s.paths[s.selected], s)
	s.selectPath(best, now)
	s.nominate(best, now, takeoverInterval)
	s.settle(now)
	return follows
}

// Isolates reports whether a client that uses TURN or ICE-TCP has no validated pair with the standby
// that would outlast the relay.
func (r LostRelay) Isolates(b *Standby, now mono.Time) bool {
	s := b.s
	if s.silent || s.role.peerOffers || !b.owner.connected || b.owner.addr.Remote.IsValid() {
		return false
	}
	for i := range s.paths {
		if p := &s.paths[i]; p.valid && p.generation == s.current.number && now.Sub(p.heard) < disconnectAfter && !r.carries(p) {
			return false
		}
	}
	return true
}
