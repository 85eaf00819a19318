package provision

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
)

// A route has the addresses of the inviting node and of this one on the cluster's network.
type route struct{ inviter, own netip.Addr }

// findRoute asks the kernel, and sends nothing. It returns the zero value unless this machine has an
// address of its own that is as private as the inviting node's.
func findRoute(inviter netip.AddrPort) route {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(inviter))
	if err != nil {
		return route{}
	}
	defer conn.Close()
	own := conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
	if own == inviter.Addr() || own.IsPrivate() != inviter.Addr().IsPrivate() {
		return route{}
	}
	return route{inviter.Addr(), own}
}

// translateAddress replaces the inviting node's address, with or without a port, by this node's. It
// returns nil for any other value.
func (r route) translateAddress(value any) any {
	text := fmt.Sprint(value)
	if addr, err := netip.ParseAddr(text); err == nil && addr == r.inviter {
		return r.own.String()
	}
	if listen, err := netip.ParseAddrPort(text); err == nil && listen.Addr() == r.inviter {
		return netip.AddrPortFrom(r.own, listen.Port()).String()
	}
	return nil
}

// selectSTUNServers returns the entries of media.public_addresses that suit every node.
func selectSTUNServers(value any) []any {
	entries, isList := value.([]any)
	if !isList {
		for entry := range strings.SplitSeq(fmt.Sprint(value), ",") {
			entries = append(entries, strings.TrimSpace(entry))
		}
	}
	return slices.DeleteFunc(slices.Clone(entries), func(entry any) bool {
		_, isSTUN := hostaddr.ParseSTUNEntry(fmt.Sprint(entry))
		return !isSTUN
	})
}
