package forward_test

import (
	"testing"
	"time"
)

// On a link that loses much, what a report on arrivals tells of as lost is sent again although nobody asks for it.
func TestLostRequests(t *testing.T) {
	for _, byStream := range []bool{false, true} {
		k := newCall(t, 50e6, 600e3)
		if byStream {
			ext := ours
			ext.TransportCC = 0
			k.c.peer.SetExtensions(ext)
			k.c.peer.SetStreamFeedback(true)
			k.p.streams = map[uint32]*arrivals{}
		}
		k.run(6*sec, nil)
		k.c.loses(1, 13)
		k.p.delay, k.p.nth, k.p.view = 20*ms, 20, newViewer(k.c)
		k.p.view.deaf = true
		before := k.router.Counters
		k.run(10*sec, nil)
		longest, shown := time.Duration(0), k.p.view.shown
		for i, at := range shown[1:] {
			longest = max(longest, at.Sub(shown[i]))
		}
		if n := k.router.Counters.Retransmitted - before.Retransmitted; len(shown) < 290 || longest > 200*ms || n > 60 {
			t.Errorf("by stream %v: %d of 300 pictures, longest gap %d ms, %d repairs of some 45 packets", byStream, len(shown), longest/ms, n)
		}
	}
}

// To who loses little nothing is sent that he has not asked for.
func TestFewAreLost(t *testing.T) {
	k := newCall(t, 50e6, 600e3)
	k.p.nth = 100
	k.run(10*sec, nil)
	if n := k.router.Counters; n.Noticed+n.Retransmitted+n.Echoed > 0 {
		t.Errorf("%+v", n)
	}
}
