package appliance

import (
	"cmp"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// virtualInterfaces are name prefixes of interfaces that lead to containers or virtual machines.
var virtualInterfaces = []string{"docker", "br-", "veth", "virbr", "vmnet", "vboxnet", "cni", "podman", "lxcbr", "lxdbr", "bridge1", "vEthernet"}

// shareAddress finds the origin that other devices can open, for links that are copied on the
// server's own machine.
type shareAddress struct {
	serverURL string
	listener  netip.AddrPort
	addresses func() []netip.Addr   // of this machine, best first
	certified func(netip.Addr) bool // whether the certificate names an address
}

func (s shareAddress) find() wire.ShareAddress {
	if u, err := url.Parse(s.serverURL); err == nil && u.Host != "" && !isLoopbackHost(u.Hostname()) {
		return wire.ShareAddress{URL: "https://" + u.Host}
	}
	addresses := []netip.Addr{s.listener.Addr().Unmap()}
	switch {
	case addresses[0].IsLoopback():
		return wire.ShareAddress{Problem: wire.ShareLoopback}
	case addresses[0].IsUnspecified():
		addresses = s.addresses()
	}
	if len(addresses) == 0 {
		return wire.ShareAddress{Problem: wire.ShareOffline}
	}
	i := slices.IndexFunc(addresses, s.certified)
	if i < 0 {
		return wire.ShareAddress{Problem: wire.ShareCertificate}
	}
	return wire.ShareAddress{URL: "https://" + strings.TrimSuffix(netip.AddrPortFrom(addresses[i], s.listener.Port()).String(), ":443")}
}

func isLoopbackHost(host string) bool {
	addr, err := netip.ParseAddr(host)
	return err == nil && addr.IsLoopback() || strings.HasSuffix("."+strings.ToLower(host), ".localhost")
}

// listLANAddresses returns the machine's current addresses: those of tunnels last, and otherwise
// IPv4 first.
func listLANAddresses() []netip.Addr {
	interfaces, _ := net.Interfaces() // without them there is no address to offer
	var addresses []netip.Addr
	rank := map[netip.Addr]int{}
	for _, ifi := range interfaces {
		virtual := slices.ContainsFunc(virtualInterfaces, func(prefix string) bool { return strings.HasPrefix(ifi.Name, prefix) })
		if virtual || ifi.Flags&(net.FlagRunning|net.FlagLoopback) != net.FlagRunning {
			continue
		}
		networks, _ := ifi.Addrs() // the interface may have just disappeared
		for _, network := range networks {
			prefix, err := netip.ParsePrefix(network.String())
			if addr := prefix.Addr(); err == nil && addr.IsGlobalUnicast() {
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
