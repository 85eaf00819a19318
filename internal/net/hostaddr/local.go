// Package hostaddr finds the IP addresses of this machine: those of its interfaces, and the public
// ones that an operator has configured by address or host name.
package hostaddr

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
)

// ListUsable returns the local addresses that sockets can be bound to, with their prefix lengths. It
// leaves out a cluster's virtual address.
func ListUsable() ([]netip.Prefix, error) {
	assigned, err := ListAssigned()
	virtual := ReadVirtual()
	return slices.DeleteFunc(assigned, func(p netip.Prefix) bool { return p.Addr() == virtual || isTentative(p.Addr()) }), err
}

// ListAssigned returns the addresses of all interfaces once each, except link-local ones.
func ListAssigned() ([]netip.Prefix, error) {
	all, err := net.InterfaceAddrs()
	if err != nil {
		return nil, fmt.Errorf("list local addresses: %w", err)
	}
	var out []netip.Prefix
	for _, a := range all {
		n, ok := a.(*net.IPNet)
		if !ok {
			continue
		}
		addr, _ := netip.AddrFromSlice(n.IP)
		addr = addr.Unmap()
		if ones, _ := n.Mask.Size(); addr.IsValid() && !addr.IsLinkLocalUnicast() && !Contains(out, addr) {
			out = append(out, netip.PrefixFrom(addr, ones))
		}
	}
	return out, nil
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

// CheckNotBroadcast fails for the broadcast address of a local IPv4 subnet. A socket can be bound to
// that address, but clients cannot reach it there.
func CheckNotBroadcast(a netip.Addr) error {
	if a = a.Unmap(); !a.Is4() {
		return nil
	}
	local, _ := ListAssigned() // without the list, the address is accepted
	for _, p := range local {
		// A /31 has no broadcast address (RFC 3021 §2.1).
		if p.Bits() < 31 && p.Contains(a) && !p.Contains(a.Next()) && !Contains(local, a) {
			return fmt.Errorf("%s is the broadcast address of %s; use an address of this machine, such as %s", a, p.Masked(), p.Addr())
		}
	}
	return nil
}

// Contains reports whether an address is one of the local ones.
func Contains(local []netip.Prefix, a netip.Addr) bool {
	return slices.ContainsFunc(local, func(p netip.Prefix) bool { return p.Addr() == a })
}

// Pick picks the first configured address of each family. If none is configured, it picks
// from the local addresses; loopback only if the machine has no other address of either family,
// because remote clients cannot use it.
func Pick(v4, v6 *netip.Addr, configured []netip.Addr, local []netip.Prefix) {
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

// FindDefaultSources returns the source address of each family's default route, if it has one. It asks the
// kernel for the route to a documentation address, and sends nothing.
func FindDefaultSources() (v4, v6 netip.Addr) {
	find := func(to string) netip.Addr {
		c, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.MustParseAddrPort(to)))
		if err != nil {
			return netip.Addr{}
		}
		defer c.Close()
		return c.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
	}
	return find("192.0.2.1:9"), find("[3fff::1]:9")
}

// virtualInterfaces are name prefixes of interfaces that lead to containers or virtual machines.
var virtualInterfaces = []string{"docker", "br-", "veth", "virbr", "vmnet", "vboxnet", "cni", "podman", "lxcbr", "lxdbr", "bridge1", "vEthernet"}

// ListLAN returns the machine's current addresses: those of tunnels last, and otherwise
// IPv4 first.
func ListLAN() []netip.Addr {
	interfaces, _ := net.Interfaces() // without them there is no address to offer
	var addresses []netip.Addr
	rank, moving := map[netip.Addr]int{}, ReadVirtual()
	for _, ifi := range interfaces {
		virtual := slices.ContainsFunc(virtualInterfaces, func(prefix string) bool { return strings.HasPrefix(ifi.Name, prefix) })
		if virtual || ifi.Flags&(net.FlagRunning|net.FlagLoopback) != net.FlagRunning {
			continue
		}
		networks, _ := ifi.Addrs() // the interface may have just disappeared
		for _, network := range networks {
			prefix, err := netip.ParsePrefix(network.String())
			if addr := prefix.Addr(); err == nil && addr.IsGlobalUnicast() && addr != moving {
				addresses = append(addresses, addr)
				if addr.Is6() {
					rank[addr]++
				}
				if ifi.Flags&net.FlagBroadcast == 0 {
					rank[addr] += 2
				}
			}
		}
	}
	slices.SortStableFunc(addresses, func(a, b netip.Addr) int { return cmp.Compare(rank[a], rank[b]) })
	return addresses
}
