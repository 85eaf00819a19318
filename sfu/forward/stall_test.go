package forward_test

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// starve makes the receiver alternate between stalls and short runs, of random lengths around the given ones.
func (p *path) starve(seed uint64, stall, run time.Duration) {
	random := rand.New(rand.NewPCG(seed, 0))
	var from, to mono.Time
	p.stalled = func(now mono.Time) bool {
		if now >= to {
			from = now.Add(run / 2).Add(time.Duration(random.Int64N(int64(run))))
			to = from.Add(stall / 2).Add(time.Duration(random.Int64N(int64(stall))))
		}
		return now >= from
	}
}

// findLongestPause returns the longest time without a packet of one stream.
func findLongestPause(packets []packet, from, to mono.Time) (longest time.Duration) {
	for _, p := range packets {
		if p.at > from {
			longest, from = max(longest, p.at.Sub(from)), p.at
		}
	}
	return max(longest, to.Sub(from))
}

func TestShortStallKeepsAllVideos(t *testing.T) {
	for _, stall := range []time.Duration{100 * ms, 200 * ms, 300 * ms} {
		for phase := range int64(4) {
			k := newCrowd(t, 9, 50e6, 400e3)
			k.run(4*sec + time.Duration(phase*15)*ms)
			from := k.now
			// The receiver reports its first late packet alone. In odd phases it then stalls again.
			again, limit := time.Duration(phase%2*50)*ms, time.Duration((1+phase%2)*150)*ms
			k.p.stalled = func(now mono.Time) bool { return now < from.Add(stall).Add(again) && now != from.Add(stall) }
			k.run(3 * sec)
			for i := range uint32(9) {
				if pause := findLongestPause(of(k.c.got, 1001+i), from, k.now); pause > limit {
					t.Errorf("stall of %d ms, phase %d: video %d paused for %d ms", stall/ms, phase, i, pause/ms)
					break
				}
			}
		}
	}
}

// A3: the estimate starts at its minimum, and the receiver stays starved.
func TestStarvedReceiverGetsVideo(t *testing.T) {
	for _, stall := range []time.Duration{80 * ms, 250 * ms, 700 * ms} {
		for seed := range limitRuns[uint64](4) {
			k := newCall(t, 60e3, 150e3, 500e3, 1500e3)
			k.run(8*sec, nil)
			k.p.rate = 20e6
			k.p.starve(seed, stall, 40*ms)
			from := k.now
			k.run(30*sec, nil)
			pause := findLongestPause(of(k.c.got, 1001), from, k.now)
			t.Logf("stalls of %d ms, seed %d: longest pause %d ms, estimate %.0f", stall/ms, seed, pause/ms, k.c.peer.Estimate())
			if pause > 5*sec {
				t.Error("the video stayed off")
			}
		}
	}
}

func TestStallsDoNotHideABottleneck(t *testing.T) {
	suite.SkipIfShort(t)
	for seed := range uint64(4) {
		k := newCall(t, 6e6, 150e3, 500e3, 1500e3)
		k.p.starve(seed, 100*ms, 500*ms)
		k.run(5*sec, nil)
		k.p.rate = 400e3
		k.run(5*sec, nil)
		var queued, samples time.Duration
		k.run(30*sec, func() bool {
			queued, samples = queued+max(0, k.p.free.Sub(k.now)), samples+1
			return false
		})
		t.Logf("seed %d: mean queue %d ms, longest %d ms", seed, queued/samples/ms, k.late/ms)
		if queued/samples > 100*ms {
			t.Error("a queue stands at the bottleneck")
		}
	}
}
