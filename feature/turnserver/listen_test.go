package turnserver

import (
	"net"
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/control/upgrade"
)

// An ephemeral UDP port may be in use for TCP; another port then serves both. The test forces that
// twice, and a concurrent test may cause it again.
func TestAnyPortIsFreeForTCPToo(t *testing.T) {
	s := listenerSet{sockets: new(upgrade.Sockets), engine: new(engine)}
	openPlain := func(at netip.AddrPort, d *listenerGroup) (uint16, error) {
		return s.open(listenTarget{at, listenPlain}, d)
	}
	loopback := []netip.Addr{netip.MustParseAddr("127.0.0.1")}
	tries := 0
	d, port, err := listenOnAll(loopback, 0, func(at netip.AddrPort, d *listenerGroup) (uint16, error) {
		if tries++; tries < 3 {
			other, err := net.Listen("tcp", at.String())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = other.Close() })
			at = netip.MustParseAddrPort(other.Addr().String())
		}
		return openPlain(at, d)
	})
	if err != nil || tries < 3 || len(d.sockets) != 1 || len(d.listeners) != 1 {
		t.Fatalf("%v after %d tries: %+v", err, tries, d)
	}
	defer d.close()
	if udp, tcp := d.sockets[0].LocalAddr().String(), d.listeners[0].Addr().String(); udp != tcp {
		t.Errorf("UDP on %s, TCP on %s", udp, tcp)
	}
	if _, _, err := listenOnAll(loopback, port, openPlain); err == nil {
		t.Error("no error for a fixed port that is in use")
	}
}
