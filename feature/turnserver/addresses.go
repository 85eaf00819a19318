package turnserver

import (
	"net"
	"net/netip"
	"slices"
	"strconv"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn"
)

// parseListenAddress parses a listen address from a validated configuration. The address is invalid
// if the host stands for all addresses.
func parseListenAddress(text string) (netip.Addr, uint16) {
	host, portText, _ := net.SplitHostPort(text)
	port, _ := strconv.ParseUint(portText, 10, 16)
	if host == "localhost" {
		host = "127.0.0.1"
	}
	addr, _ := netip.ParseAddr(host)
	if addr.IsUnspecified() {
		addr = netip.Addr{}
	}
	return addr.Unmap(), uint16(port)
}

// expandListenAddress returns the addresses that a listen address stands for: all local ones if its
// host is unspecified, and none while its host is tentative.
func expandListenAddress(text string, local []netip.Prefix) (addrs []netip.Addr, port uint16) {
	addr, port := parseListenAddress(text)
	if !addr.IsValid() {
		for _, p := range local {
			addrs = append(addrs, p.Addr())
		}
		return addrs, port
	}
	if addr.Is6() && !hostaddr.Contains(local, addr) {
		if assigned, _ := hostaddr.ListAssigned(); hostaddr.Contains(assigned, addr) { // otherwise binding reports the error
			return nil, port
		}
	}
	return []netip.Addr{addr}, port
}

// relayAddresses returns the local addresses that receive UDP from TURN clients and peers.
func relayAddresses(cfg config.TURN, public []netip.Addr) ([]netip.Addr, error) {
	local, err := hostaddr.ListUsable()
	if err != nil {
		return nil, err
	}
	out := make([]netip.Addr, 2)
	out[0], out[1] = chooseRelayAddresses(cfg, public, local)
	out = append(out, parseAddrs(cfg.RelayAddresses)...)
	listen := append([]string{cfg.Listen}, cfg.AdditionalListen...)
	if len(cfg.ListFloating()) > 0 {
		listen = append(listen, ":0") // a floating address may appear on any interface
	}
	for _, text := range listen {
		addrs, _ := expandListenAddress(text, local)
		out = append(out, addrs...)
	}
	return out, nil
}

// chooseRelayAddresses returns the local addresses to relay from.
func chooseRelayAddresses(cfg config.TURN, public []netip.Addr, local []netip.Prefix) (v4, v6 netip.Addr) {
	public, local = selectFixed(cfg, public, local)
	hostaddr.Pick(&v4, &v6, parseAddrs(cfg.RelayAddresses), local)
	if len(cfg.RelayAddresses) > 0 {
		return v4, v6
	}
	var public4, public6 netip.Addr
	hostaddr.Pick(&public4, &public6, public, nil)
	routed4, routed6 := hostaddr.FindDefaultSources()
	for _, routed := range []*netip.Addr{&routed4, &routed6} {
		if cfg.IsFloating(*routed) {
			*routed = netip.Addr{}
		}
	}
	return preferReachable(v4, routed4, public4, local), preferReachable(v6, routed6, public6, local)
}

// sharedAddressSpace is as unreachable as the private networks (RFC 6598).
var sharedAddressSpace = netip.MustParsePrefix("100.64.0.0/10")

// chooseAdditionalAddresses returns the other local addresses to relay from when a client calls them.
// configured and public are turn.relay_addresses and media.public_addresses.
func chooseAdditionalAddresses(a turn.Addresses, configured, public []netip.Addr, local []netip.Prefix) (out []netip.Addr) {
	for _, p := range local {
		addr, relay, announced := p.Addr(), a.Relay4, a.Public4
		if addr.Is6() {
			relay, announced = a.Relay6, a.Public6
		}
		switch {
		case addr == relay || !relay.IsValid():
		case announced.IsValid() && (announced != relay || !slices.Contains(public, addr)): // clients must be told a public address
		case len(configured) > 0:
			if slices.Contains(configured, addr) {
				out = append(out, addr)
			}
		case !addr.IsGlobalUnicast():
		case !addr.IsPrivate() && !sharedAddressSpace.Contains(addr),
			slices.ContainsFunc(local, func(subnet netip.Prefix) bool { return subnet.Addr() == relay && subnet.Contains(addr) }):
			out = append(out, addr) // peers that reach the default address reach this one too
		}
	}
	return out
}

// preferReachable returns the first local address of a family, unless the source address of the default
// route or the configured public address shows that peers reach the machine at another one.
func preferReachable(first, routed, public netip.Addr, local []netip.Prefix) netip.Addr {
	if first == public {
		return first
	}
	chosen := first
	if routed.IsGlobalUnicast() && (public.IsValid() || first.IsPrivate() && !routed.IsPrivate()) {
		chosen = routed
	}
	for _, p := range local {
		// A machine behind a NAT may have its public address as an alias, at which nothing arrives.
		if isAlias := p.IsSingleIP() && chosen.IsPrivate(); p.Addr() == public && !isAlias {
			return public
		}
	}
	return chosen
}

// parseAddrs parses addresses from a validated configuration.
func parseAddrs(all []string) (out []netip.Addr) {
	for _, text := range all {
		if a, err := netip.ParseAddr(text); err == nil {
			out = append(out, a)
		}
	}
	return out
}

// parsePrefixes parses networks from a validated configuration.
func parsePrefixes(all []string) (out []netip.Prefix) {
	for _, text := range all {
		if p, err := netip.ParsePrefix(text); err == nil {
			out = append(out, p)
		}
	}
	return out
}
