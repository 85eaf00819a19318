package forward

import (
	"cmp"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/bwe"
	"github.com/sotto-edge/sotto/sfu/layer"
)

// The layers of a shared screen have one size. The lowest has few frames a second, so that a slow link gets
// sharp and recent ones. A screen is idle for long periods and then sends bursts, so neither silence nor the
// mean bitrate says as much as it does for a camera.
const (
	// fullScreenRate is the least budget for a layer above the lowest. Its mean bitrate fits any link until the
	// content moves, and a change of layer then costs every viewer a key frame.
	fullScreenRate    = 2 * bwe.Mbps
	fullScreenRateAV1 = 800 * bwe.Kbps
	// screenBehind is how many frames of a lower layer show that a silent one has stopped.
	screenBehind = 4
	// minScreenRate is the least at which the lowest layer is shown, as a series of key frames.
	minScreenRate = 100 * bwe.Kbps
	// maxScreenBacklog is how long the queued frames may take, apart from the largest. Beyond it, the viewer skips to a key frame.
	maxScreenBacklog = 2 * time.Second
	// screenLate is the wait in the queue from which a screen is not synchronized with audio, for screenLateMemory.
	screenLate       = 300 * time.Millisecond
	screenLateMemory = 10 * time.Second
)

// isScreenLive reports whether the screen is being received, and the layer has not stopped on its own.
func (l *Layer) isScreenLive(now mono.Time) bool {
	if !l.bound || l.lastAt == 0 {
		return false
	}
	if now.Sub(l.lastAt) < layerTimeout {
		return true
	}
	for _, other := range l.track.layers {
		if other.lastAt != 0 && now.Sub(other.lastAt) < layerTimeout {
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

// adjustScreenOffers corrects the candidates of a screen for the budget of its viewer. It reports whether
// the screen needs all that the link has.
func (l *Leg) adjustScreenOffers(offers []bwe.Candidate, targets []layer.Target, budget bwe.Bitrate) (short bool) {
	for i, target := range targets {
		offer := &offers[i]
		if target.Stream == targets[0].Stream {
			if short = offer.Rate > budget/4*3; short || l.isScreenQueued() { // the lowest layer can take longer, or skip frames
				offer.Rate = min(offer.Rate, max((budget/2).Floor(), minScreenRate))
			}
			continue
		}
		offer.Frames = offers[i-1].Frames + 1
		needed := fullScreenRate
		if l.track.codec == rtp.AV1 {
			needed = fullScreenRateAV1
		}
		if l.selection.Target().Stream >= target.Stream {
			needed -= needed / 5
		}
		if budget < needed {
			offer.Rate = max(offer.Rate, needed)
		}
	}
	return short
}

// restrictCameras leaves each camera only its smallest picture.
func restrictCameras(streams []bwe.Stream) {
	for i := range streams {
		for s := &streams[i]; !s.Screen && s.Candidates[len(s.Candidates)-1].Pixels > s.Candidates[0].Pixels; {
			s.Candidates = s.Candidates[:len(s.Candidates)-1]
		}
	}
}

func (l *Leg) isScreenQueued() bool { return l.queue.isScreen && l.queue.packets > 0 }

// skipsFrames reports whether a screen takes no further frames until its queue is empty.
func (l *Leg) skipsFrames(budget bwe.Bitrate) bool {
	if !l.isScreenQueued() {
		return false
	}
	var total, largest, frame int64
	var timestamp uint32
	for i, queue := 0, &l.peer.out.pace.screens; i < queue.n; i++ {
		if x := queue.get(i); x.leg == l && x.verdict != layer.Drop {
			if x.p.h.Timestamp != timestamp {
				frame, timestamp = 0, x.p.h.Timestamp
			}
			size := int64(len(x.p.buf.Bytes()))
			total, frame, largest = total+size, frame+size, max(largest, frame+size)
		}
	}
	return l.selection.Target() == layer.None || bwe.RateOf(total-largest, maxScreenBacklog) > budget
}

// awaitsScreenKey reports whether a key frame is being sent, or will be requested when the queue is empty.
func (l *Leg) awaitsScreenKey() bool {
	return l.isScreenQueued() && (l.queue.hasKeyFrame || l.selection.Target() == layer.None || l.peer.out.pace.screens.get(0).p.h.Timestamp == l.queue.screenKeyTimestamp)
}

// noteScreenPacket follows a packet that leaves the queue. It charges the pacer so that the screen leaves at the
// target: at a camera's pace, its large frames would fill the link's queue, which audio shares.
func (l *Leg) noteScreenPacket(x *queuedPacket, now mono.Time) {
	o := &l.peer.out
	o.pace.spend(int(float64(len(x.p.buf.Bytes())) * max(float64(o.pace.rate/o.est.Target())-1, 0)))
	l.queue.recordScreenPacket(x, now)
}
