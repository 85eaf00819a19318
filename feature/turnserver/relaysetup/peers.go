package relaysetup

import (
	"cmp"
	"fmt"
	"math"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/internal/format/portrange"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/turn/policy"
)

const selfPrefix = "self:" // of this machine's ports in turn.allow_peers

// listOwnAddresses returns the machine's local and public addresses.
func listOwnAddresses(m turnserver.Machine) (own []netip.Addr) {
	for _, p := range m.Local {
		own = append(own, p.Addr())
	}
	for _, a := range []netip.Addr{m.Public4, m.Public6} {
		if a.IsValid() && !slices.Contains(own, a) {
			own = append(own, a)
		}
	}
	return own
}

// replaceOwnPeers returns turn.allow_peers with the ports in place of the entries for this machine. Entries
// for loopback and for wider networks stay, because self cannot replace them.
func replaceOwnPeers(m turnserver.Machine, t config.TURN, ports []string) []string {
	before, own := m.BuildPolicy(t), listOwnAddresses(m)
	addrs := []netip.Addr{m.Relay4, m.Relay6, m.Public4, m.Public6}
	t.AllowPeers = slices.DeleteFunc(slices.Clone(t.AllowPeers), func(entry string) bool {
		if a := parseSingleAddress(entry); a.IsGlobalUnicast() && slices.Contains(own, a) {
			addrs = append(addrs, a)
			return true
		}
		return strings.HasPrefix(entry, selfPrefix) || entry == config.PeerAllocations
	})
	// self omits denied addresses, so these need entries of their own.
	openPorts := func(a netip.Addr, ports string) {
		with := t
		with.AllowPeers = append(slices.Clone(t.AllowPeers), net.JoinHostPort(a.String(), ports))
		if a.IsGlobalUnicast() && !allowsRange(m.BuildPolicy(t), a, ports) && allowsRange(m.BuildPolicy(with), a, ports) {
			t = with
		}
	}
	for _, r := range ports {
		if r == "none" {
			continue
		}
		t.AllowPeers = append(t.AllowPeers, selfPrefix+r)
		for _, a := range addrs {
			openPorts(a, r)
		}
	}
	// At a denied address, two clients of the relay reach each other only through an entry.
	for _, pair := range [][2]netip.Addr{{m.Relay4, m.Public4}, {m.Relay6, m.Public6}} {
		local, a := pair[0], cmp.Or(pair[1], pair[0])
		wasOpen := before.AllowsAllocations(a) || before.Peer(netip.AddrPortFrom(local, 1)) || allowsRange(before, a, formatRange(t.FirstPort, t.LastPort))
		if a.IsValid() && wasOpen && !m.BuildPolicy(t).AllowsAllocations(a) {
			t.AllowPeers = append(t.AllowPeers, config.PeerAllocations)
		}
	}
	return t.AllowPeers
}

// parseSingleAddress returns the zero value unless an entry of turn.allow_peers names one address.
func parseSingleAddress(entry string) netip.Addr {
	if p, err := netip.ParsePrefix(entry); err == nil && p.IsSingleIP() {
		return p.Addr().Unmap()
	}
	r, _ := portrange.Parse(entry)
	return r.Addr
}

func allowsRange(peers *policy.Peers, a netip.Addr, ports string) bool {
	r, err := portrange.Parse(selfPrefix + ports)
	for port := int(r.First); port <= int(r.Last); port++ {
		if !peers.AllowsPort(netip.AddrPortFrom(a, uint16(port))) {
			return false
		}
	}
	return err == nil
}

func formatRange(first, last int) string {
	if first == last {
		return fmt.Sprint(first)
	}
	return fmt.Sprintf("%d-%d", first, last)
}

// listOpenPorts returns the UDP ports and ranges that the policy opens by number.
func listOpenPorts(peers *policy.Peers, a netip.Addr) (ranges []string) {
	for port := 1; port <= math.MaxUint16; port++ {
		first := port
		for port <= math.MaxUint16 && peers.AllowsPort(netip.AddrPortFrom(a, uint16(port))) {
			port++
		}
		if port > first {
			ranges = append(ranges, formatRange(first, port-1))
		}
	}
	return ranges
}

// describePeers asks the relay's own policy what clients can reach on this machine.
func describePeers(m turnserver.Machine, t config.TURN) string {
	peers := m.BuildPolicy(t)
	var lines, notes []string
	addrsByLine := map[string][]string{}
	for _, a := range listOwnAddresses(m) {
		ports, isOpen, isLocal := listOpenPorts(peers, a), peers.Peer(netip.AddrPortFrom(a, 1)), hostaddr.Contains(m.Local, a)
		if isOpen && !isLocal {
			notes = append(notes, fmt.Sprintf("other packets for %s go to the NAT, which may hairpin them", a))
		}
		var line string
		switch {
		case isOpen && isLocal:
			line = "clients can reach EVERY port of %s, which a network in turn.allow_peers covers"
		case len(ports) > 0:
			line = "clients can reach UDP " + strings.Join(ports, ", ") + " of %s"
		case a.IsGlobalUnicast() && peers.Denied(a):
			line = "turn.deny_peers closes %s"
		default:
			continue
		}
		if addrsByLine[line] == nil {
			lines = append(lines, line)
		}
		addrsByLine[line] = append(addrsByLine[line], a.String())
	}
	for i, line := range lines {
		lines[i] = fmt.Sprintf(line, strings.Join(addrsByLine[line], ", "))
	}
	if len(lines) == 0 {
		lines = []string{"clients can reach no other service at this machine's local addresses"}
	}
	if len(t.Realms) > 0 {
		notes = append(notes, "each of turn.realms has its own peer policy")
	}
	return strings.Join(append(lines, notes...), "\n")
}
