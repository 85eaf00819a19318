package sfu_test

import (
	"net/netip"
	"testing"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Connections without a session flood a shard that does not read for the moment. The load monitor
// takes a drop in BesideDrops for overload.
func TestUnknownPathsAreNoLoad(t *testing.T) {
	f := start(t, beside)
	out := make(carrier, 64)
	f.node.Carry(udp.Stream, sendFunc(out.Send))
	pathOf := func(port int) udp.Path {
		return udp.Path{Remote: netip.AddrPortFrom(netip.MustParseAddr("198.18.0.9"), uint16(port)), Way: udp.Stream}
	}
	member, newcomer := check(f.join("member").offer(1).ICE, "abcd"), check(f.join("newcomer").offer(1).ICE, "abcd")
	f.node.Deliver(pathOf(1), member)
	wait(t, out)

	release := f.holdFirstShard()
	request := stun.Append(nil, stun.BindingRequest, stun.TxID{})
	question, refused := request.End(nil, true), uint64(0)
	flood := func(port int, b []byte, times int) (taken int) {
		for range times {
			if f.node.Deliver(pathOf(port), b) {
				taken++
			} else {
				refused++
			}
		}
		return taken
	}
	if taken := flood(2, []byte{0x80}, 5000); taken > 0 {
		t.Errorf("%d frames that are not STUN were taken", taken)
	}
	if flood(2, question, 5000); flood(3, newcomer, 1) == 0 {
		t.Error("one connection keeps a newcomer out")
	}
	for port := range 5000 {
		flood(100+port, question, 1)
	}
	if flood(1, member, 1) == 0 {
		t.Error("many connections keep a member's datagram out")
	}
	release()
	wait(t, out)
	wait(t, out)
	stats := must.Get(f.node.Stats(f.ctx))(t)
	if drops := stats.Shards[0].BesideDrops; drops > 0 || stats.UnknownPathDrops != refused {
		t.Errorf("%d drops count as load, and %d of %d as those of unknown paths", drops, stats.UnknownPathDrops, refused)
	}
}

// holdFirstShard keeps shard 0 from reading its inbox.
func (f *fixture) holdFirstShard() (release func()) {
	stuck, free := make(chan struct{}), make(chan struct{})
	f.node.Carry(udp.Inside, sendFunc(holdUp{stuck, free}.Send))
	request := stun.Append(nil, stun.BindingRequest, stun.TxID{})
	f.node.Deliver(udp.Path{Remote: netip.MustParseAddrPort("198.18.0.8:5000"), Way: udp.Inside}, request.End(nil, true))
	<-stuck
	return func() { close(free) }
}
