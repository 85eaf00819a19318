package hostaddr

import (
	"net"
	"net/netip"
	"strconv"
)

// SplitEntry splits an entry of media.public_addresses into its host and the media port at that host.
// An entry without a valid port is returned whole, with port 0.
func SplitEntry(entry string) (host string, port uint16) {
	host, text, _ := net.SplitHostPort(entry)
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return entry, 0
	}
	return host, uint16(n)
}

// ListHosts returns the entries of media.public_addresses without their ports, and omits STUN servers.
func ListHosts(entries []string) []string {
	hosts := make([]string, 0, len(entries))
	for _, entry := range entries {
		if _, isSTUN := ParseSTUNEntry(entry); !isSTUN {
			host, _ := SplitEntry(entry)
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// sharedSpace is not public either (RFC 6598 §7).
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// IsPublic reports whether an address may be reachable from the Internet.
func IsPublic(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !a.IsPrivate() && !sharedSpace.Contains(a)
}
