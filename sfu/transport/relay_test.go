package transport_test

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/sfu/transport"
	"github.com/sotto-edge/sotto/sfu/transport/transporttest"
)

type allRelayed struct{}

func (allRelayed) IsRelayed(netip.AddrPort, bool) bool { return true }

// A client has allocations on two other nodes, and the one that it prefers is lost.
func TestSessionLeavesLostRelay(t *testing.T) {
	for _, libwebrtc := range []bool{true, false} {
		w := newWorld(t)
		n := w.node(1, func(c *transport.Config) { c.Relays = allRelayed{} })
		s, err := n.mux.Open(1, w.now)
		if err != nil {
			t.Fatal(err)
		}
		first := w.client(n, 50000, s.Local())
		second := first.also(50001)
		second.Addr = netip.AddrPortFrom(clientIP.Next(), 50001)
		w.clients[second.Addr] = second
		first.Priority, second.Priority = 110<<24|2<<8, 110<<24|1<<8
		if err := s.SetRemote(first.Remote(), w.now); err != nil {
			t.Fatal(err)
		}
		for _, c := range []*client{first, second} {
			n.deliver(c.Addr, c.Request(func(b *stun.Builder) {
				if libwebrtc {
					b.Attr(0xc057, make([]byte, 4))
				}
			}))
		}
		if _, selected := s.Path(); selected != libwebrtc {
			t.Errorf("libwebrtc %t: selected without waiting for the local relay: %t", libwebrtc, selected)
		}
		expectPath := func(c *client) {
			t.Helper()
			w.run(time.Second)
			path, _ := s.Path()
			nominated := slices.ContainsFunc(c.Checks, func(c transporttest.Check) bool { return c.UseCandidate })
			if path.Remote != c.Addr || nominated == libwebrtc || (len(c.Other) > 0) != libwebrtc {
				t.Errorf("libwebrtc %t: path %v, want %v; nominated %t, %d markers", libwebrtc, path.Remote, c.Addr, nominated, len(c.Other))
			}
		}
		expectPath(first)
		lost := transport.LostRelay{first.Addr.Addr()}
		if follows := lost.Avoid(s, w.now); follows != libwebrtc {
			t.Errorf("libwebrtc %t: follows %t", libwebrtc, follows)
		}
		expectPath(second)
		if append(lost, second.Addr.Addr()).Avoid(s, w.now) {
			t.Error("no ICE restart after the loss of both relays")
		}
	}
}

// relayedPort takes the addresses with one port for relayed.
type relayedPort uint16

func (r relayedPort) IsRelayed(a netip.AddrPort, _ bool) bool { return a.Port() == uint16(r) }

func TestSessionReturnsToDirectUDP(t *testing.T) {
	w := newWorld(t)
	n := w.node(1, func(c *transport.Config) { c.Relays = relayedPort(1000) })
	s, err := n.mux.Open(1, w.now)
	if err != nil {
		t.Fatal(err)
	}
	relayed := w.client(n, 1000, s.Local())
	relayed.Priority, relayed.every = 110<<24, sec
	if err := s.SetRemote(relayed.Remote(), w.now); err != nil {
		t.Fatal(err)
	}
	n.deliver(relayed.Addr, relayed.Request())
	w.run(8 * time.Second)
	direct := relayed.also(2000)
	n.deliver(direct.Addr, direct.Request())
	for _, want := range []*client{relayed, direct} { // not at once, so that a path that comes and goes costs little
		if p, _ := s.Path(); p.Remote != want.Addr {
			t.Errorf("selected %v, want %v", p.Remote, want.Addr)
		}
		w.run(15 * time.Second)
	}
}
