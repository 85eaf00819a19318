package forward

import (
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
)

// demandPatience is how long a layer is not wanted before its publisher is told to stop it: views change back, and a layer that
// starts costs a key frame.
const demandPatience = 2 * time.Second

// Demand returns the highest layer that any receiver can make use of, by how large it shows the track. The lowest is always wanted:
// it is there at once for whoever comes next.
func (t *Track) Demand() int { return t.demand }

// updateDemand looks which layers are of use. What is wanted is asked for at once, and what is not any more is stopped after a while.
func (t *Track) updateDemand(now mono.Time) {
	t.updatePull()
	if t.kind != rtp.KindVideo || len(t.layers) == 1 {
		return
	}
	top, viewers := 0, 0
	var viewer *Leg
	for _, l := range t.legs {
		limit := findLimit(l.peer)
		top = max(top, l.useful(limit.capPixels(l.selection.view.Pixels, l.selection.view.Screen)))
		if l.selection.view.Pixels > 0 {
			viewer, viewers = l, viewers+1
		}
	}
	if viewers > 1 || t.screen || t.tap != nil || len(t.mirrors) > 0 || t.peer.mirror != nil {
		viewer = nil
	}
	changed := t.setSoleViewer(viewer, top, now)
	for _, m := range t.mirrors {
		top = max(top, m.demand)
	}
	if t.tap != nil {
		top = len(t.layers) - 1
	}
	switch {
	case top == t.demand:
		t.lowerAt = 0
	case top > t.demand || t.lowerAt != 0 && now >= t.lowerAt:
		m := t.peer.mirror
		if m != nil && !m.want(top) {
			t.look(now.Add(10 * time.Millisecond))
			return
		}
		t.demand, t.lowerAt, changed = top, 0, m == nil
	case t.lowerAt == 0:
		t.look(now.Add(demandPatience))
	}
	if changed {
		t.reportDemand()
	}
}

// reportDemand tells the publisher which layers to send, and their bitrate limit.
func (t *Track) reportDemand() { t.peer.router.obs.Demand(t, t.demand, t.limit.LayerLimit) }

// look has the track reviewed again at a time.
func (t *Track) look(at mono.Time) {
	t.lowerAt = at
	t.peer.router.timers.sooner(t.peer, at)
}

// useful returns the lowest layer that is large enough for a view of so many pixels, as far as that is known.
func (l *Leg) useful(pixels uint32) int {
	t := l.track
	if pixels == 0 {
		return 0
	}
	for i := range t.layers {
		if !t.screen && 10*uint64(t.pixelsOf(i)) >= 7*uint64(pixels) {
			return i
		}
	}
	return len(t.layers) - 1
}

// pixelsOf is the size of a layer's pictures. Where key frames did not say it, each layer is taken to be twice as wide as the one
// below, and the highest one that was ever received to be the picture as it was captured.
func (t *Track) pixelsOf(i int) uint32 {
	if t.screen {
		return t.getScreenPixels()
	}
	i = min(i, max(t.sizes-1, 0))
	for d := range t.layers {
		if j := i + d; j < len(t.layers) && t.layers[j].pixels != 0 {
			return t.layers[j].pixels >> (2 * d)
		}
		if j := i - d; j >= 0 && t.layers[j].pixels != 0 {
			return t.layers[j].pixels << (2 * d)
		}
	}
	return unknownPixels >> (2 * max(t.sizes-1-i, 0))
}

// measure takes the size of the layer's pictures from what a key frame has told. A layer that shrinks under a bitrate limit
// keeps its former size, or its viewer would ask for the layer above.
func (l *Layer) measure(now mono.Time) {
	if n := l.parser.Size().Pixels(); n > l.pixels || n != 0 && n < l.pixels && !l.track.limit.appliesTo(int(l.index)) {
		l.pixels = n
		l.track.updateDemand(now)
		for _, leg := range l.track.legs {
			leg.selection.requestAllocation()
		}
	}
}
