package turn

import (
	"net/netip"
	"sync/atomic"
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

// bindTestChannel returns a server that has one allocation with one channel.
func bindTestChannel(offloader Offloader) (*Server, *allocation, Flow) {
	listener, peer := netip.MustParseAddrPort("198.18.0.1:3478"), netip.MustParseAddrPort("198.18.0.2:5000")
	s := &Server{cfg: Config{Offloader: offloader}, table: newTable(), network: newNetwork(Addresses{Relay4: listener.Addr()})}
	s.flows = newFlowManager(s)

	var from source
	from.transport, from.server, from.path.Local = UDP, listener, listener.Addr()
	from.client = netip.MustParseAddrPort("198.18.1.1:4000")

	owner := &user{bytes: new(policy.Bucket), realm: &realm{bytes: new(policy.Bucket)}}
	owner.realm.rules.Store(&Realm{Peers: policy.NewPeers([]netip.Prefix{netip.PrefixFrom(peer.Addr(), 32)}, nil)})
	a := &allocation{server: s, user: owner, rel: &relayed{user: owner}, expires: time.Now().Add(maxLifetime)}
	a.from.Store(&from)
	const number = 0x4001
	a.channels = map[uint16]*channel{number: {of: a, peer: peer, flow: a.flow(number, peer), expires: time.Now().Add(channelLifetime)}}
	s.table.byID[a.id] = a
	return s, a, a.channels[number].flow
}

// A move withdraws an allocation's channels and then replaces them. A review can run
// between the two steps, and must not offload a flow to the client's old address.
func TestMoveOffloadsOnlyTheNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		offloader := flowSet{flows: map[Flow]bool{}}
		s, a, flow := bindTestChannel(offloader)
		before, after := *a.at(), *a.at()
		after.client = netip.MustParseAddrPort("198.18.2.1:4000")

		checkOffloaded := func(client netip.AddrPort) {
			t.Helper()
			s.flows.reviewAll()
			s.flows.finishTasks()
			if want := (Flow{Client: client, Server: flow.Server, Peer: flow.Peer, Channel: flow.Channel}); len(offloader.flows) != 1 || !offloader.flows[want] {
				t.Fatalf("offloaded %v, want only %v", offloader.flows, want)
			}
		}
		checkOffloaded(before.client)

		s.flows.withdraw(a)
		s.flows.reviewAll()
		if s.flows.finishTasks(); len(offloader.flows) != 0 {
			t.Fatalf("a withdrawn flow is offloaded again: %v", offloader.flows)
		}
		a.from.Store(&after)
		a.replaceFlows()
		checkOffloaded(after.client)
	})
}

// countingOffloader counts how often its flows' counters are read.
type countingOffloader struct {
	flowSet
	reads, removals *atomic.Int32
}

func (o countingOffloader) Count(Flow) (up, down Counters, ok bool) {
	o.reads.Add(1)
	return up, down, true
}

func (o countingOffloader) Remove(f Flow) {
	o.removals.Add(1)
	o.flowSet.Remove(f)
}

func TestIdleFlowIsLeftAloneUntilItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		offloader := countingOffloader{flowSet{flows: map[Flow]bool{}}, new(atomic.Int32), new(atomic.Int32)}
		s, _, _ := bindTestChannel(offloader)
		go s.flows.run()
		defer s.flows.close()
		s.flows.reviewAll()
		time.Sleep(channelLifetime - time.Second)
		synctest.Wait()
		if most := int32(channelLifetime / reconcileInterval); offloader.removals.Load() != 0 || offloader.reads.Load() > most {
			t.Errorf("%d removals after %d reads, want none after at most %d", offloader.removals.Load(), offloader.reads.Load(), most)
		}
		time.Sleep(time.Second - time.Millisecond)
		if synctest.Wait(); offloader.removals.Load() != 1 || len(offloader.flows) != 0 {
			t.Error("the flow outlives its channel")
		}
	})
}
