package turn

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/turn/policy"
)

// flowSet is an offloader that only records its flows.
type flowSet struct {
	NoOffloader
	flows map[Flow]bool
}

func (s flowSet) Add(f Flow) error { s.flows[f] = true; return nil }
func (s flowSet) Remove(f Flow)    { delete(s.flows, f) }

// A move withdraws an allocation's channels and then replaces them. The periodic check can run
// between the two steps, and must not offload a flow to the client's old address.
func TestMoveOffloadsOnlyTheNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener, peer := netip.MustParseAddrPort("198.18.0.1:3478"), netip.MustParseAddrPort("198.18.0.2:5000")
		offloader := flowSet{flows: map[Flow]bool{}}
		s := &Server{cfg: Config{Offloader: offloader}, table: newTable(), network: newNetwork(Addresses{Relay4: listener.Addr()})}
		s.keeper = newKeeper(s)

		var before source
		before.transport, before.server, before.path.Local = UDP, listener, listener.Addr()
		after := before
		before.client, after.client = netip.MustParseAddrPort("198.18.1.1:4000"), netip.MustParseAddrPort("198.18.2.1:4000")

		owner := &user{bytes: new(policy.Bucket), realm: &realm{bytes: new(policy.Bucket)}}
		owner.realm.Peers = policy.NewPeers([]netip.Prefix{netip.PrefixFrom(peer.Addr(), 32)}, nil)
		a := &allocation{home: s, user: owner, rel: &relayed{user: owner}}
		a.from.Store(&before)
		const number = 0x4001
		a.channels = map[uint16]*channel{number: {of: a, peer: peer, flow: a.flow(number, peer), expires: time.Now().Add(channelLife)}}
		s.table.byKey[a.inner] = a

		checkOffloaded := func(client netip.AddrPort) {
			t.Helper()
			s.keeper.look()
			if want := (Flow{Client: client, Server: listener, Peer: peer, Channel: number}); len(offloader.flows) != 1 || !offloader.flows[want] {
				t.Fatalf("offloaded %v, want only %v", offloader.flows, want)
			}
		}
		checkOffloaded(before.client)

		s.keeper.withdraw(a)
		if s.keeper.look(); len(offloader.flows) != 0 {
			t.Fatalf("a withdrawn flow is offloaded again: %v", offloader.flows)
		}
		a.move(after)
		checkOffloaded(after.client)
	})
}
