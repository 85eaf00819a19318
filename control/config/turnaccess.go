package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/format/portrange"
)

// TURNAccess holds the keys of the [turn] table that restrict transports and peers.
type TURNAccess struct {
	AllowOverridesDeny bool     `toml:"allow_overrides_deny" reload:"true" doc:"Let a network in allow_peers override a wider one in deny_peers, in every realm: the longest matching prefix applies. If false, deny_peers always wins. Reloaded on SIGHUP."`
	DisableTransports  []string `toml:"disable_transports" doc:"Transports that clients may not use, out of \"udp\", \"tcp\", \"tls\" and \"dtls\". Their ports are not opened. Traffic to peers is not affected."`
	DetectTLS          bool     `toml:"detect_tls" doc:"Accept both plain TCP and TLS on every TCP port of TURN, as coturn does, so that one port can serve turn: and turns: URLs."`
	DisableTCPRelay    bool     `toml:"disable_tcp_relay" doc:"Refuse TCP allocations (RFC 6062), with which clients open TCP connections to peers. WebRTC does not use them. Clients can still connect over TCP."`
	ClassicSTUN        bool     `toml:"classic_stun" doc:"Answer classic STUN (RFC 3489), which some old telephones use, on the UDP ports of listen and additional_listen. Other Binding responses then have MAPPED-ADDRESS too."`
}

// PeerAllocations is the entry of turn.allow_peers that lets clients reach each other at a denied address.
const PeerAllocations = "allocations"

// Serves reports whether clients may use a transport: "udp", "tcp", "tls" or "dtls".
func (t TURNAccess) Serves(transport string) bool {
	return !slices.Contains(t.DisableTransports, transport)
}

func (t TURN) validateAccess(wrong func(key, format string, args ...any)) {
	for _, name := range t.DisableTransports {
		if !slices.Contains([]string{"udp", "tcp", "tls", "dtls"}, name) {
			wrong("turn.disable_transports", "%q: want udp, tcp, tls or dtls", name)
		}
	}
	secure := t.TLSListen != "" || len(t.AdditionalTLSListen) > 0
	if !t.Serves("udp") && !t.Serves("tcp") && (!secure || !t.Serves("tls") && !t.Serves("dtls")) {
		wrong("turn.disable_transports", "no transport is left for clients")
	}
	if t.DetectTLS && (!t.Serves("tcp") || !t.Serves("tls")) {
		wrong("turn.disable_transports", "turn.detect_tls needs tcp and tls")
	}
	if !t.Serves("udp") && t.NATDiscoveryPort != 0 {
		wrong("turn.disable_transports", "turn.nat_discovery_port needs udp")
	}
}

func (r Realm) validatePeers(wrong func(key, format string, args ...any)) {
	for _, text := range r.AllowPeers {
		if _, err := netip.ParsePrefix(text); err == nil || text == PeerAllocations {
			continue
		}
		if _, err := portrange.Parse(text); err != nil {
			wrong("allow_peers", "%q: %v", text, err)
		}
	}
	for _, text := range r.DenyPeers {
		if _, err := netip.ParsePrefix(text); err != nil {
			wrong("deny_peers", "%q: want a network such as 10.1.0.0/16", text)
		}
	}
}

// Warnings returns the settings that are valid but do not have the effect that they suggest.
func (t TURN) Warnings() []Problem {
	out := t.checkPeerLists(t.AllowPeers, t.DenyPeers)
	for i := range out {
		out[i].Key = "turn." + out[i].Key
	}
	for _, r := range t.Realms {
		for _, p := range t.checkPeerLists(r.AllowPeers, r.DenyPeers) {
			out = append(out, Problem{Key: "turn.realms", What: fmt.Sprintf("%s: %s: %s", r.Name, p.Key, p.What)})
		}
		for _, who := range r.Serves {
			if _, err := netip.ParseAddr(who); err != nil && !strings.Contains(who, "://") && strings.ContainsAny(who, ":/[*") {
				out = append(out, Problem{Key: "turn.realms", What: fmt.Sprintf(
					"%s: serves: %q matches no local address and no TLS server name; write one without a port, prefix length or wildcard, or an origin with its scheme", r.Name, who)})
			}
		}
	}
	return out
}

func (t TURN) checkPeerLists(allow, deny []string) (out []Problem) {
	for _, d := range deny {
		if p, mapped := parsePeerNetwork(d); mapped {
			out = append(out, Problem{Key: "deny_peers", What: fmt.Sprintf(
				"%q denies the IPv4 peers %s; IPv4-mapped addresses always count as IPv4, so remove the entry unless you mean that", d, p)})
		}
	}
	for _, a := range allow {
		allowed, _ := parsePeerNetwork(a)
		if ports, err := portrange.Parse(a); err == nil {
			allowed = netip.PrefixFrom(ports.Addr, ports.Addr.BitLen())
		}
		for _, d := range deny {
			denied, _ := parsePeerNetwork(d)
			remedy := "set turn.allow_overrides_deny = true"
			if denied == allowed {
				remedy = "remove one of them"
			} else if t.AllowOverridesDeny || denied.Bits() > allowed.Bits() || !denied.Contains(allowed.Addr()) {
				continue
			}
			out = append(out, Problem{Key: "allow_peers", What: fmt.Sprintf("%q has no effect, because deny_peers has %q; %s", a, d, remedy)})
			break
		}
	}
	return out
}

// parsePeerNetwork returns a validated network as the peer policy reads it.
func parsePeerNetwork(text string) (p netip.Prefix, mapped bool) {
	p, _ = netip.ParsePrefix(text)
	if mapped = p.Addr().Is4In6() && p.Bits() >= 96; mapped {
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	return p.Masked(), mapped
}

// ParseAlternate parses an entry of turn.alternate_servers or turn.tls_alternate_servers. domain is empty
// unless the entry names one.
func ParseAlternate(text string) (server netip.AddrPort, domain string, ok bool) {
	address, domain, named := strings.Cut(text, "#")
	server, err := netip.ParseAddrPort(address)
	if err != nil || server.Port() == 0 || server.Addr().Zone() != "" || named && !isHostName(domain) {
		return netip.AddrPort{}, "", false
	}
	return netip.AddrPortFrom(server.Addr().Unmap(), server.Port()), strings.TrimSuffix(domain, "."), true
}

func (t TURN) validateAlternates(wrong func(key, format string, args ...any)) {
	for _, text := range t.Alternates {
		if _, domain, ok := ParseAlternate(text); !ok || domain != "" {
			wrong("turn.alternate_servers", "%q: want an address with a port, such as 198.51.100.7:3478", text)
		}
	}
	for _, text := range t.TLSAlternates {
		if _, _, ok := ParseAlternate(text); !ok {
			wrong("turn.tls_alternate_servers", "%q: want an address with a port and optionally a name, such as 198.51.100.7:5349#turn2.example.org", text)
		}
	}
}

// ServesTLS reports whether one of the TURN ports presents a certificate.
func (t TURN) ServesTLS() bool {
	return t.DetectTLS || (t.TLSListen != "" || len(t.AdditionalTLSListen) > 0) && (t.Serves("tls") || t.Serves("dtls"))
}
