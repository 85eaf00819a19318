package turn

import (
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/turn/policy"
)

func TestRequestsWaitForExpectedRecords(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := startSaving(t, "", false, nil)
		known, unknown := s.findClient(1, 1), s.findClient(1, 2)
		s.expect(0, known, methodAllocate, defaultLifetime, request{})
		s.store.ExpectRecords(time.Now().Add(time.Second))
		if !s.awaitsReplay(methodRefresh, &unknown) || s.awaitsReplay(methodAllocate, &unknown) || s.awaitsReplay(methodRefresh, &known) {
			t.Error("only a request that would get error 437 must wait")
		}
		if time.Sleep(time.Second); s.awaitsReplay(methodRefresh, &unknown) {
			t.Error("a request waits for records that are overdue")
		}
	})
}

func TestAllocationIsPinnedUnlessItsRelayedAddressFloats(t *testing.T) {
	s, called := startSaving(t, "", false, nil), testListener.Addr()
	public := netip.MustParseAddr("198.19.255.1")
	s.SetAddresses(Addresses{Relay4: netip.MustParseAddr("198.18.9.9"), Relay6: testRelay6, Floating: []hostaddr.Floating{{IPv4: hostaddr.Mapping{Local: called, Public: public}}}})
	if res := s.expect(0, s.findClient(1, 1), methodAllocate, defaultLifetime, request{}); res.relayed[0].Addr() != public {
		t.Errorf("relayed at %s, want %s", res.relayed[0], public)
	}
	fixed := s.findClient(1, 2)
	s.expect(0, fixed, methodAllocate, defaultLifetime, request{family: familyIPv6})
	s.table.get(fixed.fiveTuple).activity.notePayload(mediaPayload)
	s.table.get(fixed.fiveTuple).up.add(len(mediaPayload))
	if loads, total := s.CountFloating(); total != 2 || loads[called] != (FloatingLoad{Movable: 1, Pinned: 1, FixedRelays: 1}) {
		t.Errorf("%+v of %d", loads, total)
	}
}

var (
	mediaPayload = []byte("\x80 is the first byte of RTP")
	iceCheck     = []byte(newMessage(stun.NewType(stun.MethodBinding, stun.ClassRequest), stun.TxID{}))
)

// discardingSocket is a relayed socket that can send.
type discardingSocket struct{ idleSocket }

func (discardingSocket) WriteTo(b []byte, _ net.Addr) (int, error) { return len(b), nil }

// startFloating returns a server whose listener's address floats, and whose machine also has ownAddress.
func startFloating(t *testing.T, peers *policy.Peers) *savingServer {
	peers.Know([]netip.Prefix{netip.PrefixFrom(testListener.Addr(), 32), netip.PrefixFrom(ownAddress, 32), netip.PrefixFrom(ownPublicAddress, 32)}, nil)
	s := startSaving(t, "", false, func(cfg *Config) {
		cfg.Peers, cfg.ListenPeers = peers, func(at netip.AddrPort) (net.PacketConn, error) { return discardingSocket{idleSocket{at: at}}, nil }
	})
	s.SetAddresses(Addresses{Relay4: ownAddress, Floating: []hostaddr.Floating{{IPv4: hostaddr.Mapping{Local: testListener.Addr(), Public: testListener.Addr()}}}})
	return s
}

// The public address is only a value for the peer policy: the tests' sockets send nothing.
var ownAddress, ownPublicAddress = netip.MustParseAddr("198.18.9.9"), netip.MustParseAddr("100.128.0.1")

func (s *savingServer) allocateWithPeer(from source, peer netip.AddrPort) *relayed {
	s.t.Helper()
	s.expect(0, from, methodAllocate, defaultLifetime, request{})
	s.expect(0, from, methodCreatePermission, permissionLifetime, request{peers: []netip.AddrPort{peer}})
	return s.table.get(from.fiveTuple).rel
}

func (s *savingServer) expectLoad(want FloatingLoad, when string) {
	s.t.Helper()
	if loads, _ := s.CountFloating(); loads[testListener.Addr()] != want {
		s.t.Errorf("%s: %+v, want %+v", when, loads[testListener.Addr()], want)
	}
}

func TestOnlyACallPinsAnAllocation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer := netip.MustParseAddrPort("198.18.5.1:7000")
		s := startFloating(t, policy.NewPeers([]netip.Prefix{netip.PrefixFrom(peer.Addr(), 32)}, nil))
		allocate := func(port int) *relayed {
			from := s.findClient(1, port)
			from.transport = DTLS
			return s.allocateWithPeer(from, peer)
		}
		rel := allocate(1)
		s.expectLoad(FloatingLoad{Idle: 1}, "without a packet")
		rel.relay(iceCheck, peer, false)
		rel.deliver(peer, iceCheck)
		s.expectLoad(FloatingLoad{Idle: 1}, "with ICE checks")
		rel.deliver(peer, mediaPayload)
		s.expectLoad(FloatingLoad{Pinned: 1}, "with media")
		time.Sleep(2 * callTimeout)
		rel.relay(iceCheck, peer, false)
		s.expectLoad(FloatingLoad{Pinned: 1}, "in a silent call")

		s.SetDraining(true)
		s.expect(codeInsufficient, s.findClient(1, 2), methodAllocate, defaultLifetime, request{})
		s.SetStandbyCheck(func(local netip.Addr) bool { return local == testListener.Addr() })
		allocate(2).relay(mediaPayload, peer, false)
		s.expectLoad(FloatingLoad{Pinned: 2, Late: 1}, "during a drain")
		s.SetDraining(false)
		s.SetDraining(true)
		s.expectLoad(FloatingLoad{Pinned: 2}, "during the next drain")
		time.Sleep(callTimeout)
		s.expectLoad(FloatingLoad{Idle: 2}, "after the calls")
	})
}

func TestCallToThisMachineIsPinned(t *testing.T) {
	pinned, movable := FloatingLoad{Pinned: 1, LocalPeers: 1}, FloatingLoad{Movable: 1}
	for name, c := range map[string]struct {
		allowed, peer netip.Addr
		want          FloatingLoad
	}{
		"self, at the private address":   {netip.Addr{}, ownAddress, pinned},
		"self, at the floating address":  {netip.Addr{}, testListener.Addr(), pinned},
		"self, at the public address":    {netip.Addr{}, ownPublicAddress, movable},
		"a rule that names that address": {ownAddress, ownAddress, movable},
	} {
		peers, peer := policy.NewPeers(nil, nil), netip.AddrPortFrom(c.peer, 20000)
		peers.AllowPorts(c.allowed, 20000, 65535)
		s := startFloating(t, peers)
		rel := s.allocateWithPeer(s.findClient(1, 1), peer)
		rel.relay(iceCheck, peer, false)
		s.expectLoad(movable, name+", with ICE checks")
		rel.relay(mediaPayload, peer, false)
		s.expectLoad(c.want, name)
	}
}

func TestCallBetweenAllocationsIsMovable(t *testing.T) {
	peers := policy.NewPeers(nil, nil)
	peers.AllowPorts(netip.Addr{}, 20000, 65535)
	s := startFloating(t, peers)
	callee := s.allocateWithPeer(s.findClient(1, 1), testListener)
	caller := s.allocateWithPeer(s.findClient(1, 2), testListener)
	s.expect(0, s.findClient(1, 2), methodChannelBind, channelLifetime, request{peers: []netip.AddrPort{callee.public}, channel: 0x4000})
	caller.relay(mediaPayload, callee.public, false)
	s.expectLoad(FloatingLoad{Movable: 2}, "in a call")
}
