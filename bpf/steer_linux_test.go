package bpf

import (
	"errors"
	"net/netip"
	"os"
	"testing"

	"github.com/cilium/ebpf"

	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Each peer's datagrams come to the socket that has him, over either family, more of them than the filter on the sockets has room for;
// what can wait has its own queue there. Strangers are spread.
func TestSteering(t *testing.T) {
	const sockets, peers, crowd = 3, 30, 5000
	for _, server := range []string{"127.0.0.1", "::1", "::"} {
		group, err := udp.ListenGroup(udp.Config{Listen: netip.AddrPortFrom(netip.MustParseAddr(server), 0)}, sockets)
		if err != nil {
			t.Fatal(err)
		}
		s, err := NewSteering(group, crowd+peers)
		if errors.Is(err, os.ErrPermission) || errors.Is(err, ebpf.ErrNotSupported) {
			suite.RequireKernel(t, "eBPF", err)
		}
		if err != nil {
			t.Fatalf("%+v", err)
		}
		var rows []udp.Steered
		for i := range crowd {
			rows = append(rows, udp.Steered{Remote: netip.AddrPortFrom(netip.AddrFrom4([4]byte{198, 18, byte(i >> 8), byte(i)}), 1), Index: i % sockets})
		}
		var clients []*udp.Socket
		for i := range peers {
			from := server
			if server == "::" {
				from = []string{"127.0.0.1", "::1"}[i%2]
			}
			c, err := udp.Listen(udp.Config{Listen: netip.AddrPortFrom(netip.MustParseAddr(from), 0)})
			if err != nil {
				t.Fatal(err)
			}
			defer c.Close()
			clients = append(clients, c)
			rows = append(rows, udp.Steered{Remote: c.LocalAddr(), Index: (i + 1) % sockets})
		}
		for shift := range 2 { // and all of them move
			for i := range rows {
				rows[i].Index = (rows[i].Index + shift) % sockets
			}
			if n, err := s.Steer(rows); err != nil || n != len(rows) {
				t.Fatalf("%d peers are steered, want %d: %v", n, len(rows), err)
			}
			for i, c := range clients {
				for _, b := range [][]byte{{0x90, 96, byte(i)}, {0x81, 201, 0, 7, byte(i)}} { // media, a report
					if err := c.Post(b, udp.Path{Remote: netip.AddrPortFrom(c.LocalAddr().Addr(), group[0].LocalAddr().Port())}); err != nil {
						t.Fatal(err)
					}
				}
			}
			for index, sock := range group {
				main, aside := 0, 0
				batch := make([]udp.Datagram, 2*peers)
				for sock.Wait(0) {
					for _, d := range batch[:sock.Receive(batch)] {
						if main++; (int(d.Data[2])+1+shift)%sockets != index || len(d.Data) != 3 {
							t.Errorf("%s: %x is at socket %d", server, d.Data, index)
						}
					}
				}
				for n := sock.ReceiveAside(batch); n > 0; n = sock.ReceiveAside(batch) {
					for _, d := range batch[:n] {
						if aside++; (int(d.Data[4])+1+shift)%sockets != index || len(d.Data) != 5 {
							t.Errorf("%s: %x is set aside at socket %d", server, d.Data, index)
						}
					}
				}
				if main != peers/sockets || aside != peers/sockets {
					t.Errorf("%s: %d datagrams at socket %d, and %d aside", server, main, index, aside)
				}
			}
		}
		// Nobody is known any more, nor is there room for more than was said.
		if n, err := s.Steer(nil); err != nil || n != 0 {
			t.Errorf("%d are steered: %v", n, err)
		}
		strangers := 0
		for _, c := range clients {
			if err := c.Post([]byte{0x90, 96}, udp.Path{Remote: netip.AddrPortFrom(c.LocalAddr().Addr(), group[0].LocalAddr().Port())}); err != nil {
				t.Fatal(err)
			}
		}
		for _, sock := range group {
			batch, n := make([]udp.Datagram, 2*peers), 0
			for sock.Wait(0) {
				n += sock.Receive(batch)
			}
			if strangers += n; n == peers {
				t.Errorf("%s: all strangers are at one socket", server)
			}
		}
		if strangers != peers {
			t.Errorf("%s: %d strangers of %d", server, strangers, peers)
		}
		for range 2 {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
		for _, sock := range group {
			if err := sock.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}

// More peers than there is room for are left to the hash, and find room when others go.
func TestSteeringFull(t *testing.T) {
	group, err := udp.ListenGroup(udp.Config{Listen: netip.MustParseAddrPort("127.0.0.1:0")}, 2)
	if err != nil {
		t.Fatal(err)
	}
	for _, sock := range group {
		defer sock.Close()
	}
	s, err := NewSteering(group, 4)
	if errors.Is(err, os.ErrPermission) || errors.Is(err, ebpf.ErrNotSupported) {
		suite.RequireKernel(t, "eBPF", err)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	var rows []udp.Steered
	for i := range 6 {
		rows = append(rows, udp.Steered{Remote: netip.AddrPortFrom(netip.MustParseAddr("198.18.0.1"), uint16(i+1)), Index: i % 2})
	}
	for _, want := range []int{4, 4} {
		if n, err := s.Steer(rows); err != nil || n != want {
			t.Errorf("%d of %d are steered: %v", n, len(rows), err)
		}
	}
	if n, err := s.Steer(rows[4:]); err != nil || n != 2 {
		t.Errorf("%d of 2 are steered: %v", n, err)
	}
}
