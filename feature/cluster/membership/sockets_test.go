package membership

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/control/config"
)

func TestAdvertisedAddress(t *testing.T) {
	for _, tt := range []struct {
		listen, advertise string
		port              uint16
		want              string
	}{
		{":8445", "", 0, "127.0.0.1:8445"}, // the route to the peer
		{"0.0.0.0:0", "", 7, "127.0.0.1:7"},
		{"198.18.0.2:8445", "", 0, "198.18.0.2:8445"},
		{":8445", "198.18.0.3", 0, "198.18.0.3:8445"},
		{":8445", "[2001:db8::1]:9", 8445, "[2001:db8::1]:9"},
	} {
		got, err := findAdvertisedAddress(config.Cluster{Listen: tt.listen, Advertise: tt.advertise}, tt.port, []netip.AddrPort{netip.MustParseAddrPort("127.0.0.1:1")}, nil)
		if err != nil || got.String() != tt.want {
			t.Errorf("%+v: got %s, %v", tt, got, err)
		}
	}
}
