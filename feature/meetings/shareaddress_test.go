package meetings

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestShareAddress(t *testing.T) {
	named, unnamed, v6 := netip.MustParseAddr("198.18.0.1"), netip.MustParseAddr("198.18.0.2"), netip.MustParseAddr("2001:db8::1")
	for _, c := range []struct {
		serverURL, listener string
		addresses           []netip.Addr
		want                wire.ShareAddress
	}{
		{"", "[::]:8443", []netip.Addr{unnamed, named}, wire.ShareAddress{URL: "https://198.18.0.1:8443"}},
		{"https://localhost", "[::]:443", []netip.Addr{v6}, wire.ShareAddress{URL: "https://[2001:db8::1]"}},
		{"https://meet.example/", "127.0.0.1:8443", nil, wire.ShareAddress{URL: "https://meet.example"}},
		{"", "127.0.0.1:8443", []netip.Addr{named}, wire.ShareAddress{Problem: wire.ShareLoopback}},
		{"", "[::]:8443", nil, wire.ShareAddress{Problem: wire.ShareOffline}},
		{"", "[::]:8443", []netip.Addr{unnamed}, wire.ShareAddress{Problem: wire.ShareCertificate}},
	} {
		got := shareAddress{
			serverURL: c.serverURL, listener: netip.MustParseAddrPort(c.listener),
			addresses: func() []netip.Addr { return c.addresses }, certified: func(a netip.Addr) bool { return a != unnamed },
		}.find()
		if got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
