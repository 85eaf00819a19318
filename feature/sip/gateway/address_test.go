package gateway

import (
	"net/netip"
	"testing"
)

// The filter is a pure function: this test sends nothing.
func TestAddressFilter(t *testing.T) {
	f := addressFilter{
		networks: []netip.Prefix{netip.MustParsePrefix("10.1.0.0/16"), netip.MustParsePrefix("fe80::/10")},
		own:      []netip.Addr{netip.MustParseAddr("2a00::2"), netip.MustParseAddr("10.1.0.2")}, ownPorts: []uint16{5060},
		isTrunk: func(addr netip.Addr) bool { return addr.String() == "2a00::3" || addr.String() == "10.1.0.3" },
	}
	for server, want := range map[string]bool{
		"[2a00::1]:5060": true, "10.1.0.1:5060": true,
		"[2a00::1]:25": false, "[2a00::2]:8443": false, "[2a00::3]:5060": false, "10.1.0.2:5060": false, "[::ffff:10.1.0.3]:5060": false,
		"10.2.0.1:5060": false, "127.0.0.1:5070": false, "0.0.0.0:5070": false, "100.64.0.1:5060": false, "224.0.1.75:5060": false,
		"[fe80::1]:5060": false, "[fd00::1]:5060": false, "[64:ff9b::a02:1]:5060": false,
	} {
		if f.allowsServer(netip.MustParseAddrPort(server)) != want {
			t.Errorf("%s: want %v", server, want)
		}
	}
}
