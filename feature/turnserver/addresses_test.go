package turnserver

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/turn"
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

// The first local address is the default one in every case.
func TestAdditionalRelayAddresses(t *testing.T) {
	for name, c := range map[string]struct{ local, configured, public, want string }{
		"second uplink":          {"198.18.0.2/24 198.19.0.9/24", "", "", "198.19.0.9"},
		"floating in a LAN":      {"10.0.0.2/24 10.0.0.9/32", "", "", "10.0.0.9"},
		"unreachable networks":   {"198.18.0.2/24 172.17.0.1/16 100.64.0.1/32 127.0.0.1/8", "", "", ""},
		"one configured":         {"198.18.0.2/24 198.19.0.9/24", "198.18.0.2", "", ""},
		"two configured":         {"198.18.0.2/24 10.0.0.2/24 198.19.0.9/24", "198.18.0.2 10.0.0.2", "", "10.0.0.2"},
		"configured but absent":  {"198.18.0.2/24", "198.18.0.2 198.19.0.9", "", ""},
		"behind a NAT":           {"10.0.0.2/24 10.0.0.9/32 198.19.0.9/32", "", "198.19.0.9", ""},
		"one public address":     {"198.18.0.2/24 198.19.0.9/24", "", "198.18.0.2", ""},
		"two public addresses":   {"198.18.0.2/24 198.19.0.9/24", "", "198.18.0.2 198.19.0.9", "198.19.0.9"},
		"family without a relay": {"198.18.0.2/24 2001:2::2/64", "198.18.0.2", "", ""},
	} {
		local, public := parsePrefixes(strings.Fields(c.local)), parseAddrs(strings.Fields(c.public))
		a := turn.Addresses{Relay4: local[0].Addr()}
		if len(public) > 0 {
			a.Public4 = public[0]
		}
		got := chooseAdditionalAddresses(a, parseAddrs(strings.Fields(c.configured)), public, local)
		if !slices.Equal(got, parseAddrs(strings.Fields(c.want))) {
			t.Errorf("%s: %v, want %q", name, got, c.want)
		}
	}
}
