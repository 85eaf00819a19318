package forward_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/net/udp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// pacedCall has a publisher that paces each frame over 16 ms, and a subscriber behind each link.
type pacedCall struct {
	*rig
	camera *source
	track  *forward.Track
	links  []*path
}

func newPacedCall(t *testing.T, packets int, rates ...int64) *pacedCall {
	k := &pacedCall{rig: newRig(t)}
	k.track, k.camera = k.join(1, theirs).video("1", cameraSSRC, cameraRTX)
	for i, rate := range rates {
		c := k.join(2+i, ours)
		c.slot(1, rtp.KindVideo, vp8).Bind(k.track, k.now)
		k.links = append(k.links, &path{c: c, rate: rate, queue: sec, delay: 10 * ms})
	}
	for range 300 {
		k.sendFrame(packets)
	}
	return k
}

func (k *pacedCall) wait(d time.Duration) {
	k.run(d)
	for _, p := range k.links {
		p.carry(k.now)
	}
}

func (k *pacedCall) makePacket(first, last bool) []byte {
	payload := make([]byte, 1050)
	if first {
		copy(payload, delta(""))
		if k.camera.c.pli() > 0 {
			copy(payload, key(""))
		}
	}
	return k.camera.packet(payload, last)
}

// sendFrame returns, for each link, how much later the frame was complete than its last packet alone would have been.
func (k *pacedCall) sendFrame(packets int) (penalties []time.Duration) {
	var lastAt mono.Time
	for i := range packets {
		lastAt = k.now
		k.camera.c.deliver(k.makePacket(i == 0, i == packets-1))
		k.wait(time.Duration(int64(16*ms) / int64(packets)))
	}
	k.wait(17_321_000)
	for _, p := range k.links {
		penalties = append(penalties, p.free.Sub(lastAt)-time.Duration(int64(1122*8*sec)/p.rate))
	}
	return penalties
}

func countBatches(packets []packet) int {
	return len(slices.CompactFunc(slices.Clone(packets), func(a, b packet) bool { return a.at == b.at }))
}

// A paced frame leaves in batches for fast links, and is complete at most 1 ms later on every link.
func TestFrameHoldFollowsEachLink(t *testing.T) {
	suite.SkipIfShort(t)
	rates := []int64{6e6, 15e6, 40e6, 100e6, 1000e6}
	for _, packets := range []int{2, 4, 8} {
		t.Run(fmt.Sprint(packets, " packets"), func(t *testing.T) {
			const frames = 1800
			k := newPacedCall(t, packets, rates...)
			late, estimates := make([]int, len(rates)), make([]bwe.Bitrate, len(rates))
			for i, p := range k.links {
				p.c.got, p.seen, estimates[i] = nil, 0, p.c.peer.Estimate()
			}
			for range frames {
				for i, penalty := range k.sendFrame(packets) {
					if penalty > ms {
						late[i]++
					}
				}
			}
			for i, p := range k.links {
				got := of(p.c.got, 1001)
				whole(t, got)
				t.Logf("%d Mbit/s: %d batches, %d late frames", p.rate/1e6, countBatches(got), late[i])
				if len(got) != frames*packets || late[i] > frames/100 {
					t.Errorf("%d Mbit/s: %d packets, %d late frames", p.rate/1e6, len(got), late[i])
				}
				if n := countBatches(got); p.rate >= 40e6 && n > frames*max(1, packets/4)*21/20 {
					t.Errorf("%d Mbit/s: %d batches for %d frames", p.rate/1e6, n, frames)
				}
				if e := p.c.peer.Estimate(); e < estimates[i] || e > bwe.Bitrate(p.rate) {
					t.Errorf("%d Mbit/s: the estimate went from %.0f to %.0f", p.rate/1e6, estimates[i], e)
				}
			}
		})
	}
}

func TestFrameHoldSparesLossyLinks(t *testing.T) {
	k := newPacedCall(t, 4, 100e6)
	k.links[0].nth = 50
	for range 30 {
		k.sendFrame(4)
	}
	before := k.router.Counters.FramesHeld
	for range 100 {
		k.sendFrame(4)
	}
	if after := k.router.Counters.FramesHeld; before == 0 || after != before {
		t.Errorf("%d frames were held before the loss, and %d during it", before, after-before)
	}
}

func TestHeldPacketsAreReleased(t *testing.T) {
	for name, c := range map[string]struct {
		act  func(k *pacedCall)
		want int
	}{
		"timeout":  {func(k *pacedCall) { k.run(20 * ms) }, 1},
		"handover": {func(k *pacedCall) { k.links[0].c.peer.SendAll(k.now) }, 1},
		"lost marker": {func(k *pacedCall) {
			k.makePacket(false, true)
			k.camera.c.deliver(k.makePacket(true, false))
		}, 2},
		"no marker": {func(k *pacedCall) {
			k.camera.ended = true
			k.camera.c.deliver(k.makePacket(true, false))
		}, 2},
		"reordered": {func(k *pacedCall) {
			second := k.makePacket(false, false)
			k.camera.c.deliver(k.makePacket(false, true))
			k.camera.c.deliver(second)
		}, 3},
		"two frames in a batch": {func(k *pacedCall) {
			k.camera.c.deliver(k.makePacket(false, true), k.makePacket(true, false))
		}, 3},
	} {
		t.Run(name, func(t *testing.T) {
			k := newPacedCall(t, 4, 100e6, 6e6)
			fast, slow := k.links[0].c, k.links[1].c
			fast.take()
			slow.take()
			k.camera.c.deliver(k.makePacket(true, false))
			if len(fast.got) != 0 || len(slow.got) != 1 {
				t.Fatalf("the fast link has %d packets and the slow one %d", len(fast.got), len(slow.got))
			}
			c.act(k)
			k.pump()
			if len(fast.got) != c.want || len(slow.got) != c.want || k.router.Counters.SendErrors != 0 {
				t.Errorf("the fast link has %d packets and the slow one %d, want %d", len(fast.got), len(slow.got), c.want)
			}
		})
	}
}

func TestMuteDiscardsHeldPackets(t *testing.T) {
	k := newPacedCall(t, 4, 100e6, 6e6)
	fast := k.links[0].c
	before := len(fast.got)
	k.camera.c.deliver(k.makePacket(true, false))
	k.track.SetMuted(true, k.now)
	k.camera.c.deliver(k.makePacket(false, true))
	if k.wait(100 * ms); len(fast.got) != before {
		t.Errorf("%d packets of a muted track", len(fast.got)-before)
	}
	k.track.SetMuted(false, k.now)
	if k.sendFrame(4); len(fast.got) != before+4 {
		t.Errorf("%d packets of the next frame", len(fast.got)-before)
	}
}

func TestFrameHoldAllocatesNothing(t *testing.T) {
	const frames = 10
	k := newPacedCall(t, 4, 100e6, 6e6)
	var input []udp.Datagram
	for i := range 4 * (frames + 1) {
		input = append(input, udp.Datagram{Data: k.makePacket(i%4 == 0, i%4 == 3), Path: udp.Path{Remote: k.camera.c.Addr, Local: serverAddr.Addr()}})
	}
	k.null = true
	before := k.router.Counters.FramesHeld
	allocations := testing.AllocsPerRun(frames, func() {
		for range 4 {
			k.mux.Receive(input[:1], k.now)
			k.router.Flush(k.now)
			input, k.now = input[1:], k.now.Add(4*ms)
		}
		k.now = k.now.Add(17 * ms)
	})
	if held := k.router.Counters.FramesHeld - before; allocations != 0 || held < frames {
		t.Errorf("%v allocations per frame, with %d frames held", allocations, held)
	}
}
