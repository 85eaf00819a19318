package policy

import (
	"net/netip"
	"testing"
)

func TestAllowPorts(t *testing.T) {
	for _, c := range []struct {
		rule, peer string
		overrides  bool
		want       bool
	}{
		{"self", "192.168.0.2:10000", false, true},
		{"self", "[::ffff:203.0.113.5]:10001", false, true},
		{"self", "192.168.0.2:9999", false, false},
		{"self", "192.168.0.2:10002", false, false},
		{"self", "192.168.0.3:10000", false, false},
		{"self", "127.0.0.1:10000", false, false},
		{"self", "10.0.0.2:10000", true, false},
		{"self", "203.0.113.6:10000", true, false},
		{"10.0.0.2", "203.0.113.6:10000", false, false},
		{"10.0.0.2", "203.0.113.6:10000", true, true},
		{"203.0.113.6", "203.0.113.6:10000", false, true},
		{"127.0.0.1", "127.0.0.1:10000", false, true},
		{"10.0.0.2", "10.0.0.2:10000", false, false},
		{"10.0.0.2", "10.0.0.2:10000", true, true},
		{"10.0.0.9", "10.0.0.9:10000", true, false},
		{"255.255.255.255", "255.255.255.255:10000", true, false},
	} {
		p := NewPeers(nil, prefixes("10.0.0.0/8", "10.0.0.9/32"))
		p.overrides = c.overrides
		rule, _ := netip.ParseAddr(c.rule)
		p.AllowPorts(rule, 10000, 10001)
		p.Know(prefixes("127.0.0.1/8", "10.0.0.2/24", "192.168.0.2/24"), nil)
		addr := netip.MustParseAddr
		p.SetNAT(map[netip.Addr]netip.Addr{addr("203.0.113.5"): addr("192.168.0.2"), addr("203.0.113.6"): addr("10.0.0.2")})
		peer := netip.MustParseAddrPort(c.peer)
		if p.AllowsPort(peer) != c.want || c.want && !p.Addr(peer.Addr()) || p.Peer(peer) {
			t.Errorf("%+v: AllowsPort %t, Addr %t, Peer %t", c, p.AllowsPort(peer), p.Addr(peer.Addr()), p.Peer(peer))
		}
	}
}
