package gateway

import (
	"crypto/x509"
	"net"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

func TestContactHost(t *testing.T) {
	const addr = "192.0.2.1"
	public := &x509.Certificate{DNSNames: []string{"meet.example.test", "sip.example.test"}}
	wildcard := &x509.Certificate{DNSNames: []string{"example.test", "*.example.test"}}
	generated := &x509.Certificate{DNSNames: []string{"localhost", "sip.example.test"}, IPAddresses: []net.IP{net.ParseIP(addr)}}
	for _, tt := range []struct {
		leaf                    *x509.Certificate
		requested, domain, want string
	}{
		{public, "", "", "meet.example.test"},
		{public, "other.test", "sip.example.test", "sip.example.test"},
		{public, "sip.example.test", "meet.example.test", "sip.example.test"},
		{wildcard, "a>b.example.test", "sip.example.test", "sip.example.test"},
		{wildcard, "*.example.test", "", addr},
		{generated, "", "sip.example.test", addr},
		{generated, "sip.example.test", "", "sip.example.test"},
	} {
		if got := chooseCertifiedHost(tt.leaf, netip.MustParseAddr(addr), tt.requested, tt.domain); got != tt.want {
			t.Errorf("%v, requested %q, domain %q: %s, want %s", tt.leaf.DNSNames, tt.requested, tt.domain, got, tt.want)
		}
	}
}

func TestAccountsAtOneAddress(t *testing.T) {
	account := func(name, user, domain, network string) store.Trunk {
		return store.Trunk{
			Name: name, Address: "carrier.test", Username: user, Register: true,
			Networks: []netip.Prefix{netip.MustParsePrefix(network)}, TrunkIdentity: store.TrunkIdentity{Domain: domain},
		}
	}
	const carrier = "192.0.2.0/24"
	settings := &store.Snapshot{
		Trunks: []store.Trunk{account("a", "100", "", carrier), account("b", "200", "", carrier), account("c", "200", "c.test", carrier), account("d", "400", "", "198.51.100.0/24")},
		Routes: []store.Route{{Direction: store.Inbound, Number: "*", Trunks: []string{"a"}}, {Direction: store.Inbound, Number: "+12125550100", Trunks: []string{"c"}}},
	}
	set := newTrunkSet(settings, nil, nil)
	for _, tt := range []struct {
		target, to ua.Identity
		want       string
	}{
		{ua.Identity{User: "200"}, ua.Identity{User: "100"}, "b"},
		{ua.Identity{User: "200"}, ua.Identity{Host: "c.test"}, "c"},
		{ua.Identity{User: "200", URI: "sip:200@gw.test;line=c"}, ua.Identity{Host: "carrier.test"}, "c"},
		{ua.Identity{User: "5"}, ua.Identity{User: "200"}, "b"},
		{ua.Identity{User: "12125550100"}, ua.Identity{}, "c"},
		{ua.Identity{User: "400", URI: "sip:400@gw.test;line=d"}, ua.Identity{}, "a"}, // d is at another address
	} {
		invite := &ua.Invite{Peer: ua.Peer{Addr: netip.MustParseAddrPort("192.0.2.1:5060")}, Target: tt.target, To: tt.to}
		if got := set.identify(invite, settings).Name; got != tt.want {
			t.Errorf("%+v: trunk %s", tt, got)
		}
	}
}
