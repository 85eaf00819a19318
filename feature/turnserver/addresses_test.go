package turnserver

import (
	"net/netip"
	"strings"
	"testing"
)

func TestRelayAddressIsReachable(t *testing.T) {
	for name, c := range map[string]struct{ local, routed, public, want string }{
		"management network first": {"10.0.0.2/24 198.18.0.2/24", "198.18.0.2", "", "198.18.0.2"},
		"unique local first":       {"fd00::2/64 2001:2::2/64", "2001:2::2", "", "2001:2::2"},
		"NAT on the second":        {"10.0.0.2/24 10.0.1.2/24", "10.0.1.2", "198.19.0.9", "10.0.1.2"},
		"floating address":         {"198.18.0.2/24 198.19.0.9/32", "198.18.0.2", "198.19.0.9", "198.19.0.9"},
		"public on the second":     {"10.0.0.2/24 198.19.0.9/24", "10.0.0.2", "198.19.0.9", "198.19.0.9"},
		"public on the first":      {"198.19.0.9/32 10.0.0.2/24", "10.0.0.2", "198.19.0.9", "198.19.0.9"},
		"alias behind a NAT":       {"10.0.0.2/24 198.19.0.9/32", "10.0.0.2", "198.19.0.9", "10.0.0.2"},
		"intranet":                 {"10.0.0.2/24 10.0.1.2/24", "10.0.1.2", "", "10.0.0.2"},
		"no default route":         {"10.0.0.2/24 10.0.1.2/24", "", "198.19.0.9", "10.0.0.2"},
	} {
		local := parsePrefixes(strings.Fields(c.local))
		routed, _ := netip.ParseAddr(c.routed)
		public, _ := netip.ParseAddr(c.public)
		if got := preferReachable(local[0].Addr(), routed, public, local); got.String() != c.want {
			t.Errorf("%s: %v, want %s", name, got, c.want)
		}
	}
}
