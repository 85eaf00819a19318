package ua

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

// Profile adapts the agent to the peers at an address. The zero value suits a phone behind NAT.
type Profile struct {
	ResponsePort ResponsePort
	// OmitRport leaves rport out of the Via of requests.
	OmitRport bool
	// OmitRefer leaves REFER out of Allow, so that the peer carries out transfers by itself.
	OmitRefer bool
}

// ResponsePort selects the UDP port of responses to a request without rport (RFC 3581). They always go
// to its source address.
type ResponsePort int

// The choices of a port.
const (
	SourcePort      ResponsePort = iota
	ViaPort                      // RFC 3261 §18.2.2
	ViaPortIfDirect              // ViaPort if Via names the source address, so that there is no NAT
)

// findResponseAddr returns where the responses to a datagram go.
func (a *Agent) findResponseAddr(source netip.AddrPort, m *sipmsg.Message) netip.AddrPort {
	port := cmp.Or(m.Via.Port, defaultPort(UDP))
	if _, rport := m.Via.Params.Lookup("rport"); rport || m.Status != 0 || m.Via.Host == "" || port == source.Port() {
		return source
	}
	rule := a.cfg.Profile(source.Addr()).ResponsePort
	// Behind the NAT of a trunk, the port in a phone's Via is closed or is the trunk's.
	if rule == ViaPort && (a.cfg.IsAccount(m.From.URI.User()) || a.isPhoneFlow(Peer{Transport: UDP, Addr: source})) {
		rule = ViaPortIfDirect
	}
	if sentBy, _ := netip.ParseAddr(m.Via.Host); rule == ViaPort || rule == ViaPortIfDirect && sentBy == source.Addr() {
		return netip.AddrPortFrom(source.Addr(), port)
	}
	return source
}

// isPhoneFlow reports whether an account has registered from a sender's transport, address and port.
func (a *Agent) isPhoneFlow(sender Peer) bool {
	return slices.ContainsFunc(a.guard.listRegisteredUsers(sender), a.cfg.IsAccount)
}

// bindAccounts returns the lookup of the user names that a peer may register.
func (cfg *Config) bindAccounts(peer Peer) AccountLookup {
	return func(ctx context.Context, username string) (Account, bool) {
		if cfg.TrunkAccounts != nil {
			if account, ok := cfg.TrunkAccounts(username, peer); ok {
				return account, true
			}
		}
		return cfg.Accounts(ctx, username)
	}
}

// newAllow returns the Allow header for a peer. The profile of its address does not apply to a phone.
func (cfg *Config) newAllow(peer Peer, isPhone bool) sipmsg.Field {
	if !isPhone && cfg.Profile(peer.Addr.Addr()).OmitRefer {
		return newField("Allow", strings.Replace(allowedMethods, ", REFER", "", 1))
	}
	return newField("Allow", allowedMethods)
}
