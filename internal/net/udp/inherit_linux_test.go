package udp

import (
	"net"
	"net/netip"
	"testing"
	"time"
)

func TestDatagramWaitsForTheAdoptedGroup(t *testing.T) {
	old, err := ListenGroup(Config{Listen: netip.MustParseAddrPort("127.0.0.1:0")}, 1)
	if err != nil {
		t.Fatal(err)
	}
	defer old[0].Close()
	adopted, err := AdoptGroup(Config{}, [][]int{old[0].Queues()})
	if err != nil {
		t.Fatal(err)
	}
	defer adopted[0].Close()
	if adopted[0].LocalAddr() != old[0].LocalAddr() || adopted[0].Features() != old[0].Features() {
		t.Errorf("adopted %s %+v, want %s %+v", adopted[0].LocalAddr(), adopted[0].Features(), old[0].LocalAddr(), old[0].Features())
	}
	SetPaused(old, true)
	peer, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(old[0].LocalAddr()))
	if err != nil {
		t.Fatal(err)
	}
	defer peer.Close()
	if _, err := peer.Write([]byte("media")); err != nil {
		t.Fatal(err)
	}
	batch := make([]Datagram, 4)
	for _, s := range []*Socket{old[0], adopted[0], old[0], adopted[0]} {
		if s.Wait(time.Millisecond) || s.Receive(batch) != 0 {
			t.Fatal("a paused socket receives")
		}
	}
	SetPaused(adopted, false)
	if !adopted[0].Wait(time.Minute) || adopted[0].Receive(batch) != 1 || string(batch[0].Data) != "media" {
		t.Errorf("received %q", batch[0].Data)
	}
}
