package forward_test

import (
	"slices"
	"testing"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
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
		t.Errorf("estimate %.0f", c.peer.Estimate())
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

// The older packets of an outage are requested once the key frame is complete, and reach the subscriber.
func TestOutageIsRepairedAfterKeyFrame(t *testing.T) {
	r := newRig(t)
	pub, sub := r.join(1, forward.Extensions{}), r.join(2, forward.Extensions{})
	track, s := pub.video("v", 11, 12)
	sub.slot(1, rtp.KindVideo, vp8).Bind(track, r.now)
	s.push(key("first"))
	r.run(900 * ms)
	if !pub.peer.Restore(forward.PeerState{}, 4096) {
		t.Fatal("not restored")
	}
	forward.ResumeLegs(sub.peer, true, r.now)
	for range 100 {
		s.next(delta("outage"))
	}
	end := s.seq + 1
	repair := func(from, to uint64) {
		t.Helper()
		r.run(15 * ms)
		var want []uint16
		for seq := from; seq < to; seq++ {
			want = append(want, uint16(seq))
			pub.deliver(s.repair(seq))
		}
		if got := pub.asked(); !slices.Equal(got, want) {
			t.Errorf("requested %v, want %v", got, want)
		}
	}
	s.push(delta(""))
	repair(end-8, end)
	r.run(1500 * ms) // longer than a gap is otherwise remembered
	s.push(delta(""))
	pub.deliver(s.packet(key("second"), false))
	repair(0, 0)
	s.push(delta(""))
	repair(end-32, end-8)
	if got := len(slices.DeleteFunc(texts(sub.take()), func(text string) bool { return text != "outage" })); got != 32 {
		t.Errorf("%d packets of the outage were delivered", got)
	}
}

// A late packet from before a key frame does not queue behind it in the pacer.
func TestObsoleteRepairIsNotPaced(t *testing.T) {
	k := newCall(t, 1e6, 500e3)
	k.run(4*sec, nil)
	s := k.m.s[0]
	s.next(delta("obsolete"))
	lost := s.seq
	s.push(delta(""))
	s.picture(key(""), 20000)
	s.c.deliver(s.repair(lost))
	k.run(sec, nil)
	if n := k.router.Counters; n.Recovered != 1 || n.Late != 1 || slices.Contains(texts(of(k.c.got, 1001)), "obsolete") {
		t.Errorf("%d packets recovered, %d late", n.Recovered, n.Late)
	}
}
