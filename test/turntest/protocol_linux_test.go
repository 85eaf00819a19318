package turntest

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/stun/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func lifetime(seconds uint32) stun.Setter {
	return stun.RawAttribute{Type: stun.AttrLifetime, Value: binary.BigEndian.AppendUint32(nil, seconds)}
}

func peerAt(port uint16) Peer { return Peer(netip.AddrPortFrom(netip.MustParseAddr(peerIP), port)) }

// C14: RFC 8656 §7.2.
func TestLifetimes(t *testing.T) {
	l := newTopology(t)
	l.serve("lifetime")
	for requested, want := range map[uint32]uint32{0: 600, 5: 600, 601: 601, 3599: 3599, 3600: 3600, 7200: 3600, 1<<32 - 1: 3600} {
		c := l.dial("udp", server, "ann")
		expect := func(want uint32, method stun.Method, attributes ...stun.Setter) {
			t.Helper()
			if got := binary.BigEndian.Uint32(must.Get(c.Expect(0, method, attributes...).Get(stun.AttrLifetime))(t)); got != want {
				t.Errorf("%s with lifetime %d: granted %d, want %d", method, requested, got, want)
			}
		}
		expect(want, stun.MethodAllocate, UDP, lifetime(requested))
		expect(600, stun.MethodRefresh)
		c.Expect(400, stun.MethodRefresh, stun.RawAttribute{Type: stun.AttrLifetime, Value: []byte{1}})
		if requested != 0 {
			expect(want, stun.MethodRefresh, lifetime(requested))
		}
		expect(0, stun.MethodRefresh, lifetime(0))
		c.Expect(437, stun.MethodRefresh)
	}
}

// A client that restarts on the same port with new credentials learns that the 5-tuple is in use.
func TestAllocateOnUsedFiveTuple(t *testing.T) {
	l := newTopology(t)
	l.serve("restart-same-port")
	expiry := time.Now().Add(time.Hour).Unix()
	c := l.dial("udp", server, "")
	c.Username = fmt.Sprint(expiry)
	c.Allocate(UDP).Expect(437, stun.MethodAllocate, UDP)
	c.Expect(437, stun.MethodAllocate) // before any other check
	c.Username = fmt.Sprint(expiry + 5)
	c.Expect(437, stun.MethodAllocate, UDP)
	c.Expect(441, stun.MethodRefresh)
}

func TestSmallPortRange(t *testing.T) {
	l := newTopology(t)
	l.serve("small-range", `allow_sources = ["198.18.1.0/24"]`)
	const ports = 41
	for network, transport := range map[string]stun.Setter{"tcp": TCP, "udp": UDP} {
		holders := map[netip.AddrPort]*Client{}
		var last *Client
		for i := range ports {
			last = l.dial(network, server, fmt.Sprint(network, i)).Allocate(transport)
			if port := last.Relayed.Port(); holders[last.Relayed] != nil || port < 49160 || port > 49200 {
				t.Fatalf("%s allocation %d got %s, which is in use or out of range", network, i, last.Relayed)
			}
			holders[last.Relayed] = last
		}
		l.dial(network, server, "late").Expect(508, stun.MethodAllocate, transport)
		for range 20 {
			last.Expect(0, stun.MethodRefresh, lifetime(0))
			last.Allocate(transport)
		}
	}
}

func TestRefreshAtChannelLimit(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.serve("many-channels")
	c := l.dial("udp", server, "ann").Allocate(UDP)
	const limit = 64
	for i := range uint16(limit) {
		c.Expect(0, stun.MethodChannelBind, Channel(0x4000+i), peerAt(5000+i))
	}
	c.Expect(508, stun.MethodChannelBind, Channel(0x4000+limit), peerAt(5000+limit))
	c.Expect(508, stun.MethodChannelBind, Channel(0x4000+limit), Peer(netip.MustParseAddrPort("198.18.2.3:5000")))
	c.Expect(0, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
	c.Expect(0, stun.MethodCreatePermission, peerAt(1))
	c.Expect(0, stun.MethodCreatePermission, Peer(netip.MustParseAddrPort("198.18.2.3:1")))
}

// Requests that do not fit the kind of allocation get an error at once (RFC 6062 §5).
func TestRequestsOfTheOtherTransport(t *testing.T) {
	suite.Require(t, suite.TURN)
	l := newTopology(t)
	l.run(l.clients, "iptables", "-w", "-A", "INPUT", "-p", "tcp", "--dport", "5000", "-j", "DROP")
	l.serve("connect-on-udp")
	for _, network := range []string{"udp", "tcp"} {
		c := l.dial(network, server, "ann").Allocate(UDP)
		c.Expect(400, stun.MethodConnect, peerAt(5000))
		c.Expect(0, stun.MethodRefresh)
	}
	if counts := l.run(l.clients, "iptables", "-w", "-v", "-S", "INPUT"); !strings.Contains(counts, "--dport 5000 -c 0 0") {
		t.Errorf("the server tried to connect:\n%s", counts)
	}
	l.dial("udp", server, "ann").Expect(400, stun.MethodAllocate, TCP)
	c := l.dial("tcp", server, "ann")
	for kind, length := range map[stun.AttrType]int{stun.AttrDontFragment: 0, stun.AttrEvenPort: 1, stun.AttrReservationToken: 8} {
		c.Expect(400, stun.MethodAllocate, TCP, stun.RawAttribute{Type: kind, Value: make([]byte, length)})
	}
	c.Allocate(TCP).Expect(400, stun.MethodChannelBind, Channel(0x4000), peerAt(5000))
	c.Expect(0, stun.MethodCreatePermission, peerAt(5000))
	c.Send(netip.AddrPort(peerAt(5000)), "dropped")
	c.Expect(400, stun.MethodConnectionBind, stun.RawAttribute{Type: stun.AttrConnectionID, Value: make([]byte, 4)})
	c.Expect(400, stun.Method(0x0FF))
	if _, _, err := c.Try(stun.MethodRefresh, stun.RawAttribute{Type: 0xFFF0, Value: make([]byte, 4000)}); err != nil {
		t.Errorf("a long request: %v", err)
	}
}

// Clients behind one address allocate at once, and none repeats a request.
func TestCrowd(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ file, network string }{{"crowd", "tcp"}, {"crowd", "udp"}, {"relay-to-relay", "tcp"}} {
		t.Run(c.file+" "+c.network, func(t *testing.T) {
			if c.file == "crowd" {
				suite.Require(t, suite.TURN)
			}
			l := newTopology(t)
			l.serve(c.file)
			var clients []*Client
			for i := range 150 {
				clients = append(clients, l.dial(c.network, server, fmt.Sprint("user", i)))
			}
			var running sync.WaitGroup
			for _, client := range clients {
				running.Go(func() {
					if _, code, err := client.Try(stun.MethodAllocate, UDP); code != 0 || err != nil {
						t.Errorf("code %d, error %v", code, err)
					}
				})
			}
			running.Wait()
		})
	}
}
