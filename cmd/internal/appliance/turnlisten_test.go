package appliance

import (
	"net"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/internal/control/upgrade"
)

// An ephemeral UDP port may be in use for TCP; another port then serves both. The test forces that
// twice, and a concurrent test may cause it again.
func TestAnyPortIsFreeForTCPToo(t *testing.T) {
	r := turnServer{sockets: new(upgrade.Sockets)}
	tries := 0
	d, err := listenOnAll("127.0.0.1:0", nil, func(at netip.AddrPort, d *turnListeners) (uint16, error) {
		if tries++; tries < 3 {
			other, err := net.Listen("tcp", at.String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = other.Close() })
			at = netip.MustParseAddrPort(other.Addr().String())
		}
		return r.openPlain(at, d)
	})
	if err != nil || tries < 3 || len(d.sockets) != 1 || len(d.listeners) != 1 {
		t.Fatalf("%v after %d tries: %+v", err, tries, d)
	}
	defer d.close()
	if udp, tcp := d.sockets[0].LocalAddr().String(), d.listeners[0].Addr().String(); udp != tcp {
		t.Errorf("UDP on %s, TCP on %s", udp, tcp)
	}
	if _, err := listenOnAll(d.sockets[0].LocalAddr().String(), nil, r.openPlain); err == nil {
		t.Error("no error for a fixed port that is in use")
	}
}
