package forward_test

import (
	"math/rand/v2"
	"testing"
	"time"

	pionrtcp "github.com/pion/rtcp"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

// crowd is one receiver of many publishers of one picture each.
type crowd struct {
	*rig
	c  *client
	p  *path
	ms []*simulcaster
}

func newCrowd(t *testing.T, n int, link int64, rate int) *crowd {
	r := newRig(t)
	c := r.join(1, ours)
	k := &crowd{rig: r, c: c, p: &path{c: c, rate: link, queue: sec}}
	for i := range n {
		a := r.join(2+i, theirs)
		track, s := a.video("1", uint32(cameraSSRC+i), uint32(cameraRTX+i))
		k.ms = append(k.ms, &simulcaster{c: a, s: []*source{s}, rates: []int{rate}})
		c.slot(uint32(1+i), rtp.KindVideo, vp8).Bind(track, r.now)
	}
	return k
}

// run lets d pass. It returns how many pictures came whole in the last second, and how many came in part.
func (k *crowd) run(d time.Duration) (whole, part int) {
	for end := k.now.Add(d); k.now < end; {
		if int64(k.now)/int64(35*ms) != int64(k.now.Add(-5*ms))/int64(35*ms) {
			for _, m := range k.ms {
				m.frame()
			}
		}
		k.rig.run(5 * ms)
		k.p.carry(k.now)
	}
	rates := make([]int, len(k.ms))
	for _, x := range k.c.got {
		if i := int(x.SSRC) - 1001; k.now.Sub(x.at) < sec && i >= 0 && i < len(rates) {
			rates[i] += 8 * len(x.raw)
		}
	}
	for i, r := range rates {
		switch {
		case 10*r > 8*k.ms[i].rates[0]:
			whole++
		case r > 0:
			part++
		}
	}
	return whole, part
}

// C2: a receiver of nine pictures without smaller sizes has all of them soon when there is room, and as many whole ones as there is
// room for when there is not: none in pieces, and no queue.
func TestManyPictures(t *testing.T) {
	wide := newCrowd(t, 9, 50e6, 1e6)
	if whole, _ := wide.run(3 * sec); whole != 9 {
		t.Errorf("%d of 9 pictures after three seconds, estimate %.0f", whole, wide.c.peer.Estimate())
	}
	if n := wide.router.Counters.PacerDropped; n != 0 {
		t.Errorf("%d packets given up on a wide link", n)
	}

	// What is shown at the start is more than the link is known to carry, and waits: that must not keep it from becoming known.
	for _, rate := range []int{8e5, 1e6, 12e5, 15e5, 2e6} {
		k := newCrowd(t, 9, 50e6, rate)
		k.run(sec)
		seen := make(map[uint32]bool)
		for _, x := range k.c.got {
			if x.SSRC < 2000 {
				seen[x.SSRC] = true
			}
		}
		if len(seen) != 9 {
			t.Errorf("%d of 9 pictures of %d bit/s after a second", len(seen), rate)
		}
	}

	narrow := newCrowd(t, 9, 4e6, 1e6)
	narrow.run(3 * sec)
	narrow.p.longest = 0
	dropped := narrow.router.Counters.PacerDropped
	whole, part := narrow.run(4 * sec)
	t.Logf("4 Mbit/s: %d pictures whole, %d in part, longest wait %d ms, estimate %.0f", whole, part, narrow.p.longest/ms, narrow.c.peer.Estimate())
	if whole < 3 || whole > 4 || part != 0 {
		t.Errorf("%d pictures of 1 Mbit/s whole and %d in part on a link of 4 Mbit/s", whole, part)
	}
	if narrow.p.longest > 150*ms || narrow.p.lost != 0 || narrow.router.Counters.PacerDropped != dropped {
		t.Errorf("packets have waited %d ms, %d are lost, %d were given up", narrow.p.longest/ms, narrow.p.lost, narrow.router.Counters.PacerDropped-dropped)
	}
}

// Of many pictures some lose a few packets by chance. That is no sign of a full path to who reports nothing else, though a report is of
// thirty packets, and four of them are a seventh.
func TestChanceIsNoFullPath(t *testing.T) {
	k := newCrowd(t, 9, 100e6, 150e3)
	k.c.peer.SetExtensions(unreporting)
	rnd := rand.New(rand.NewPCG(1, 1))
	for range 60 {
		k.c.take()
		k.p.seen = 0
		if whole, _ := k.run(sec); whole != 9 {
			t.Fatalf("%d of 9 pictures, estimate %.0f kbit/s", whole, k.c.peer.Estimate()/1000)
		}
		rr := &pionrtcp.ReceiverReport{SSRC: 9}
		for i := range uint32(9) {
			lost := 0
			for range 30 {
				if rnd.Float64() < 0.05 {
					lost++
				}
			}
			rr.Reports = append(rr.Reports, pionrtcp.ReceptionReport{SSRC: 1001 + i, FractionLost: uint8(256 * lost / 30)})
		}
		k.c.report(rr)
	}
}
