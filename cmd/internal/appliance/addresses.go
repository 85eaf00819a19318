package appliance

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/sotto-edge/sotto/control/config"
)

// expandListenAddress returns the addresses that a listen address stands for: all local ones if its
// host is unspecified.
func expandListenAddress(text string, local []netip.Prefix) ([]netip.AddrPort, error) {
	host, portText, err := net.SplitHostPort(text)
	if err != nil {
		return nil, err
	}
	port, err := strconv.ParseUint(portText, 10, 16)
	if err != nil {
		return nil, err
	}
	if host == "localhost" {
		host = "127.0.0.1"
	}
	if addr, err := netip.ParseAddr(host); err == nil && !addr.IsUnspecified() {
		return []netip.AddrPort{netip.AddrPortFrom(addr, uint16(port))}, nil
	}
	var out []netip.AddrPort
	for _, p := range local {
		out = append(out, netip.AddrPortFrom(p.Addr(), uint16(port)))
	}
	if len(out) == 0 {
		return nil, errors.New("this machine has no IP address")
	}
	return out, nil
}

// localPrefixes returns the local addresses with their prefix lengths, except link-local ones.
func localPrefixes() ([]netip.Prefix, error) {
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
		if ones, _ := n.Mask.Size(); addr.IsValid() && !addr.IsLinkLocalUnicast() {
			out = append(out, netip.PrefixFrom(addr, ones))
		}
	}
	return out, nil
}

// pickAddresses picks the first configured address of each family. If none is configured, it picks
// from the local addresses, loopback last.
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
	}
}

// relayAddresses returns the local addresses that receive UDP from TURN clients and peers.
func relayAddresses(cfg config.TURN) ([]netip.Addr, error) {
	local, err := localPrefixes()
	if err != nil {
		return nil, err
	}
	at, err := expandListenAddress(cfg.Listen, local)
	if err != nil {
		return nil, err
	}
	var v4, v6 netip.Addr
	pickAddresses(&v4, &v6, parseAddrs(cfg.RelayAddresses), local)
	out := []netip.Addr{v4, v6}
	for _, a := range at {
		out = append(out, a.Addr())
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
