package forward

import (
	"cmp"

	"github.com/sotto-edge/sotto/internal/rtp"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// The layers of a shared screen have one size. The lowest has few frames a second, so that a slow link gets
// sharp and recent ones. A screen is idle for long periods and then sends bursts, so neither silence nor the
// mean bitrate says as much as it does for a camera.
const (
	// fullScreenRate is the least budget for a layer above the lowest. Its mean bitrate fits any link until the
	// content moves, and a change of layer then costs every viewer a key frame.
	fullScreenRate    = 2_000_000
	fullScreenRateAV1 = 800_000
	// screenBehind is how many frames of a lower layer show that a silent one has stopped.
	screenBehind = 4
	// screenPacing is the multiple of the target at which a screen leaves. At a camera's pace, its large frames
	// would fill the link's queue, which audio shares.
	screenPacing = 1.2
)

// isScreenLive reports whether the screen is being received, and the layer has not stopped on its own.
func (l *Layer) isScreenLive(now int64) bool {
	if !l.bound || l.lastAt == 0 {
		return false
	}
	if now-l.lastAt < layerTimeout {
		return true
	}
	for _, other := range l.track.layers {
		if other.lastAt != 0 && now-other.lastAt < layerTimeout {
			return l.behind < screenBehind
		}
	}
	return false
}

func (t *Track) getScreenPixels() uint32 {
	var pixels uint32
	for _, l := range t.layers {
		pixels = max(pixels, l.pixels)
	}
	return cmp.Or(pixels, unknownPixels)
}

// adjustScreenOffers corrects the candidates of a screen for the budget of its viewer.
func (l *Leg) adjustScreenOffers(offers []bwe.Candidate, targets []layer.Target, budget uint64) {
	for i, target := range targets {
		offer := &offers[i]
		if target.Stream == targets[0].Stream {
			if l.slides && l.waits > 0 { // the lowest layer can take longer, which is no reason to stop the cameras
				offer.Rate = min(offer.Rate, budget/2)
			}
			continue
		}
		offer.Frames = offers[i-1].Frames + 1
		needed := uint64(fullScreenRate)
		if l.track.codec == rtp.AV1 {
			needed = fullScreenRateAV1
		}
		if l.sel.Target().Stream >= target.Stream {
			needed -= needed / 5
		}
		if budget < needed {
			offer.Rate = max(offer.Rate, needed)
		}
	}
}

// slowScreen charges the pacer for the time by which a screen's packet is to take longer than others.
func (o *sender) slowScreen(size int) {
	o.pace.spend(int(float64(size) * max(float64(o.pace.rate)/(screenPacing*float64(o.est.Target()))-1, 0)))
}
