package forward_test

import (
	"testing"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// From the third skipped lease on, every idle stream gets padding, so that its receiver follows the skips.
func TestIdleStreamsArePaddedAfterSkips(t *testing.T) {
	for skips, want := range map[uint8]int{1: 0, 2: 3} {
		r := newRig(t)
		c := r.join(1, forward.Extensions{})
		c.slot(1, rtp.KindVideo, vp8WithFEC)
		c.slot(2, rtp.KindAudio, opus)
		if !c.peer.Restore(forward.PeerState{Skips: skips}, 4096) {
			t.Fatal("not restored")
		}
		r.run(10 * sec)
		got := c.take()
		for _, ssrc := range []uint32{1001, 2001, 3001, 1002} {
			if n := len(of(got, ssrc)); n != want {
				t.Errorf("after %d skips stream %d has %d packets, want %d", skips+1, ssrc, n, want)
			}
		}
	}
}

func TestEstimateIsRestored(t *testing.T) {
	c := newRig(t).join(1, forward.Extensions{})
	if c.peer.Restore(forward.PeerState{Estimate: 4e6}, 0); c.peer.Estimate() != 2.8e6 {
		t.Errorf("estimate %d", c.peer.Estimate())
	}
}

// After a skip only the end of what was published since the checkpoint is requested again, and a key frame is
// requested at once and repeatedly.
func TestRecoveryAfterSkip(t *testing.T) {
	r := newRig(t)
	pub, sub := r.join(1, forward.Extensions{}), r.join(2, forward.Extensions{})
	track, s := pub.video("v", 11, 12)
	sub.slot(1, rtp.KindVideo, vp8).Bind(track, r.now)
	s.push(key("first"))
	r.run(900 * ms)
	s.push(delta(""))
	pub.pli()
	if !pub.peer.Restore(forward.PeerState{}, 4096) {
		t.Fatal("not restored")
	}
	forward.ResumeLegs(sub.peer, true, r.now)
	if r.pump(); pub.pli() != 1 {
		t.Error("no key frame was requested at once")
	}
	for range 200 {
		s.next(delta("through the previous owner"))
	}
	s.push(delta(""))
	r.run(15 * ms)
	requested := 0
	for _, nack := range reports[*pionrtcp.TransportLayerNack](pub) {
		for _, pair := range nack.Nacks {
			requested += len(pair.PacketList())
		}
	}
	if requested != 8 {
		t.Errorf("%d packets requested", requested)
	}
	if r.run(300 * ms); pub.pli() != 1 {
		t.Error("the request was not repeated once, early")
	}
}
