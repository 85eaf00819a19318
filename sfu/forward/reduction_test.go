package forward_test

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

func TestReduceVideoLowersLayers(t *testing.T) {
	k := newCall(t, 20e6, 150e3, 500e3, 1500e3)
	for _, step := range []struct {
		share        float64
		rate, demand int
	}{{0, 1500e3, 2}, {0.2, 500e3, 1}, {0.4, 150e3, 0}, {1, 0, 0}, {0, 1500e3, 2}} {
		k.router.ReduceVideo(step.share, k.now)
		k.run(4*sec, nil)
		if demand := k.leg.Track().Demand(); k.rate < step.rate*8/10 || k.rate > step.rate*12/10 || demand != step.demand {
			t.Errorf("%+v: got %d bit/s and a demand for layer %d", step, k.rate, demand)
		}
	}
	if pause := findLongestPause(of(k.c.got, 1002), k.begun, k.now); pause > 25*ms {
		t.Errorf("audio paused for %d ms", pause/ms)
	}
}

func TestReduceVideoKeepsTheScreenShareLongest(t *testing.T) {
	k := newCrowd(t, 6, 50e6, 200e3)
	presenter := k.join(20, theirs)
	track, s := presenter.video("1", 0x33330001, 0x33330002)
	k.ms = append(k.ms, &simulcaster{c: presenter, s: []*source{s}, rates: []int{200e3}})
	leg := k.c.slot(7, rtp.KindVideo, vp8)
	leg.Bind(track, k.now)
	leg.SetView(forward.View{Pixels: 320 * 180, Screen: true}, k.now)
	for i, want := range []int{7, 7, 7, 4, 1, 0} {
		k.router.ReduceVideo(float64(i)/5, k.now)
		whole, part := k.run(2 * sec)
		if screen := findLongestPause(of(k.c.got, 1007), k.now.Add(-sec), k.now) < sec; whole != want || part != 0 || screen != (want > 0) {
			t.Errorf("limit %d: %d whole and %d partial videos, want %d; screen share: %t", i, whole, part, want, screen)
		}
	}
}
