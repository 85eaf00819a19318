package gateway

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

// identify returns the trunk whose address or certificate the sender of an INVITE has, or nil. If that
// trunk has an InboundUsername, the sender has yet to authenticate. The headers only choose among the
// trunks whose criteria the sender meets.
func (s *trunkSet) identify(invite *ua.Invite, settings *store.Snapshot) *trunk {
	var best *trunk
	var bestScore []int
	for _, t := range s.list() {
		rank, ok := t.matchPeer(invite.Peer)
		if !ok || rank == 0 {
			continue
		}
		route, _ := settings.InboundRoute(t.Name, invite.Target.User, invite.To.User, invite.Diversion.User)
		routed := slices.Contains(route.Trunks, t.Name)
		score := []int{
			countTrue(t.acceptsTransport(invite.Peer)),
			t.matchAccount(invite),
			rank,
			countTrue(routed, routed && route.Number != "*"),
			// A trunk with a password or a registration would have been named.
			countTrue(t.InboundUsername == ""),
			countTrue(!t.Register),
		}
		if slices.Compare(score, bestScore) > 0 {
			best, bestScore = t, score
		}
	}
	return best
}

func countTrue(conditions ...bool) (n int) {
	for _, holds := range conditions {
		if holds {
			n++
		}
	}
	return n
}

// matchAccount rates how exactly an INVITE names the trunk's registration; 0 if it does not.
func (t *trunk) matchAccount(invite *ua.Invite) int {
	if !t.Register {
		return 0
	}
	target, _ := sipmsg.ParseURI(invite.Target.URI)
	inDomain := countTrue(strings.EqualFold(invite.To.Host, t.Domain) || t.Domain == "" && strings.EqualFold(invite.To.Host, hostOf(t.Address)))
	switch {
	case target.Params.Get("line") == t.Name:
		return 5
	case invite.Target.User == t.Username:
		return 3 + inDomain
	case invite.To.User == t.Username:
		return 1 + inDomain
	}
	return 0
}

// rankAddr rates how specifically an address is known to be the trunk's; 0 if it is not.
func (t *trunk) rankAddr(addr netip.Addr) int {
	h := t.health
	h.mu.Lock()
	defer h.mu.Unlock()
	if addr == h.registrar && h.registration.IsBound() || slices.Contains(h.resolved, addr) || slices.Contains(h.learned, addr) {
		return addr.BitLen()
	}
	return max(t.matchNetworks(addr), 0)
}

// mayAuthenticateFrom reports whether a password could identify the trunk at an address.
func (t *trunk) mayAuthenticateFrom(addr netip.Addr) bool {
	return t.InboundUsername != "" && (len(t.Networks) == 0 || t.matchNetworks(addr) >= 0)
}

// findProfile implements ua.Config.Profile. Where trunks share an address, force wins over the other
// values of rport, so that a new trunk does not change the behavior of an existing one.
func (s *trunkSet) findProfile(addr netip.Addr) (profile ua.Profile) {
	addr = addr.Unmap().WithZone("")
	best := 0
	for _, t := range s.list() {
		rank := t.rankAddr(addr)
		if rank > best {
			best, profile = rank, ua.Profile{ResponsePort: ua.ViaPort, OmitRefer: true}
		}
		switch {
		case best == 0 && t.Rport != store.RportForce && t.Transport == string(ua.UDP) && t.mayAuthenticateFrom(addr):
			profile.ResponsePort = ua.ViaPortIfDirect // the challenge must arrive before the trunk is known
		case best > 0 && rank == best:
			if t.Rport == store.RportForce {
				profile.ResponsePort = ua.SourcePort
			}
			profile.OmitRport = profile.OmitRport || t.Rport == store.RportOmit
			profile.OmitRefer = profile.OmitRefer && !t.AllowTransfer
		}
	}
	return profile
}

// lookUpAccount lets a PBX register, which many do before they send calls. Calls to it use its address.
func (s *trunkSet) lookUpAccount(username string, peer ua.Peer) (ua.Account, bool) {
	t := s.findByUsername(username, peer)
	if t == nil || !t.acceptsTransport(peer) {
		return ua.Account{}, false
	}
	return digestAccount(t.InboundPassword, t.AllowMD5), true
}

// mayBeTrunk reports whether a peer at an unknown address meets all criteria of a trunk but its password.
// A PBX sends no call, and so never authenticates, until its OPTIONS requests are answered.
func (s *trunkSet) mayBeTrunk(peer ua.Peer) bool {
	return s.find(func(t *trunk) bool {
		_, ok := t.matchPeer(peer)
		return ok && t.acceptsTransport(peer)
	}) != nil
}
