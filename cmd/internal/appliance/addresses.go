package appliance

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"

	"github.com/sotto-edge/sotto/control/config"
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
	if addr.Is6() && !hasAddress(local, addr) {
		if assigned, _ := assignedPrefixes(); hasAddress(assigned, addr) { // otherwise binding reports the error
			return nil, port
		}
	}
	return []netip.Addr{addr}, port
}

func hasAddress(local []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(local, func(p netip.Prefix) bool { return p.Addr() == a })
}

// localPrefixes returns the local addresses that sockets can be bound to, with their prefix lengths.
func localPrefixes() ([]netip.Prefix, error) {
	assigned, err := assignedPrefixes()
	return slices.DeleteFunc(assigned, func(p netip.Prefix) bool { return isTentative(p.Addr()) }), err
}

// isTentative reports whether an assigned address has not passed duplicate address detection
// (RFC 4862 §5.4). On an interface without carrier, that lasts indefinitely.
func isTentative(a netip.Addr) bool {
	if !a.Is6() || a.IsLoopback() {
		return false
	}
	c, err := net.ListenUDP("udp6", net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, 0)))
	if err == nil {
		_ = c.Close()
	}
	return errors.Is(err, syscall.EADDRNOTAVAIL)
}

// assignedPrefixes returns the addresses of all interfaces once each, except link-local ones.
func assignedPrefixes() ([]netip.Prefix, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("turn: list local addresses: %w", err)
	}
	var out []netip.Prefix
	for _, a := range all {
		n, ok := a.(*net.IPNet)
		if !ok {
			continue
		}
		addr, _ := netip.AddrFromSlice(n.IP)
		addr = addr.Unmap()
		if ones, _ := n.Mask.Size(); addr.IsValid() && !addr.IsLinkLocalUnicast() && !hasAddress(out, addr) {
			out = append(out, netip.PrefixFrom(addr, ones))
		}
	}
	return out, nil
}

// pickAddresses picks the first configured address of each family. If none is configured, it picks
// from the local addresses; loopback only if the machine has no other address of either family,
// because remote clients cannot use it.
func pickAddresses(v4, v6 *netip.Addr, configured []netip.Addr, local []netip.Prefix) {
	pick := func(a netip.Addr) {
		slot := v6
		if a.Is4() {
			slot = v4
		}
		if !slot.IsValid() {
			*slot = a
		}
	}
	for _, a := range configured {
		pick(a)
	}
	if len(configured) > 0 {
		return
	}
	for _, loopback := range []bool{false, true} {
		for _, p := range local {
			if p.Addr().IsLoopback() == loopback {
				pick(p.Addr())
			}
		}
		if v4.IsValid() || v6.IsValid() {
			return
		}
	}
}

// relayAddresses returns the local addresses that receive UDP from TURN clients and peers.
func relayAddresses(cfg config.TURN) ([]netip.Addr, error) {
	local, err := localPrefixes()
	if err != nil {
		return nil, err
	}
	out := make([]netip.Addr, 2)
	pickAddresses(&out[0], &out[1], parseAddrs(cfg.RelayAddresses), local)
	for _, text := range append([]string{cfg.Listen}, cfg.AdditionalListen...) {
		addrs, _ := expandListenAddress(text, local)
		out = append(out, addrs...)
	}
	return out, nil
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
