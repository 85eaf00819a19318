package turn

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// floodedOffloader relays 10 MB on each flow between two readings of its counters.
type floodedOffloader struct {
	flowSet
	counters map[Flow]uint64
	total    *uint64
}

func newFloodedOffloader() floodedOffloader {
	return floodedOffloader{flowSet{flows: map[Flow]bool{}}, map[Flow]uint64{}, new(uint64)}
}

const floodBytes = 10e6

func (o floodedOffloader) Count(f Flow) (up, down Counters, ok bool) {
	o.counters[f] += floodBytes
	*o.total += floodBytes
	return Counters{Packets: o.counters[f] / 1000, Bytes: o.counters[f]}, down, true
}

func (o floodedOffloader) Remove(f Flow) {
	delete(o.counters, f)
	o.flowSet.Remove(f)
}

func TestBandwidthLimitHoldsAgainstNewFlows(t *testing.T) {
	const rate, duration = 1e6, 30 * time.Minute
	for _, c := range []struct {
		name      string
		limits    Limits
		nameUser  func(i int) string
		isRenewed bool // each channel gets a new allocation
	}{
		{"new channels", Limits{UserBytes: rate}, nil, false},
		{"new allocations", Limits{UserBytes: rate}, func(int) string { return "ann" }, true},
		{"new users", Limits{RealmBytes: rate}, func(i int) string { return fmt.Sprint(i) }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			offloader := newFloodedOffloader()
			s, a, flow := bindTestChannel(offloader)
			r := a.user.realm
			c.limits.Allocations, c.limits.UserAllocations = 1, 1
			r.rules.Store(&Realm{Peers: r.getPeers(), Limits: c.limits})
			r.bytes.SetRate(c.limits.RealmBytes, c.limits.RealmBytes)
			a.user = s.table.acquireQuota(r, "ann", 1)
			for i := range int(duration / meterInterval) {
				for _, old := range a.channels {
					s.flows.removeFlow(old)
				}
				if c.isRenewed {
					s.table.releaseQuota(a.user)
					a.user = s.table.acquireQuota(r, c.nameUser(i), 1)
				}
				number := uint16(0x4000 + i%64)
				a.expires = time.Now().Add(maxLifetime)
				a.channels = map[uint16]*channel{number: {of: a, peer: flow.Peer, flow: a.flow(number, flow.Peer), expires: time.Now().Add(channelLifetime)}}
				s.flows.reviewAllocation(a, false)
				time.Sleep(meterInterval)
			}
			// The server relays up to the limit meanwhile, so all of this may be on top of it.
			if got, most := float64(*offloader.total), 0.15*rate*duration.Seconds(); got > most || got <= floodBytes {
				t.Errorf("%s: the offloader relayed %g bytes, want several bursts and at most %g", c.name, got, most)
			}
		})
	}
}

func TestNewBandwidthLimitEndsTheOffloadPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		offloader := newFloodedOffloader()
		s, a, _ := bindTestChannel(offloader)
		expectFlows := func(want int) {
			t.Helper()
			time.Sleep(2 * calmDown)
			if s.flows.reviewAllocation(a, false); len(offloader.flows) != want {
				t.Fatalf("%d flows are offloaded, want %d", len(offloader.flows), want)
			}
		}
		a.user.bytes.SetRate(1000, 1000)
		expectFlows(1)
		expectFlows(0)
		expectFlows(0)
		a.user.bytes.SetRate(0, 0)
		expectFlows(1)
	})
}

func TestNewAllocationGetsNoNewBurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, a, _ := bindTestChannel(NoOffloader{})
		r := a.user.realm
		r.rules.Store(&Realm{Limits: Limits{UserBytes: 1000, Allocations: 1, UserAllocations: 1}})
		for _, want := range []bool{true, false} {
			u := s.table.acquireQuota(r, "ann", 1)
			if got := u.spend(1000, time.Now()); got != want {
				t.Errorf("a full burst passes: %t, want %t", got, want)
			}
			s.table.releaseQuota(u)
		}
		time.Sleep(time.Minute)
		if synctest.Wait(); len(s.table.users) > 0 {
			t.Error("a user without allocations is kept")
		}
	})
}
