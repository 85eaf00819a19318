package playout

import (
	"slices"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// timeline maps RTP timestamps to positions that have neither wraparounds nor jumps.
type timeline struct {
	sampleRate, clockRate int64
	started               bool
	broken                bool // the next timestamp starts a new mapping

	origin int64 // position of the mapping's first timestamp
	// The packet with the highest timestamp: that timestamp, its distance from the first in clock
	// ticks, the position of the packet's end, and its transit time.
	newestTimestamp uint32
	newestTicks     int64
	newestEnd       int64
	newestTransit   int64
}

// place returns the position of a packet that arrives at the local time now.
func (t *timeline) place(timestamp uint32, samples, now int64) int64 {
	frame := t.sampleRate / int64(codec.FramesPerSecond)
	ticks := t.newestTicks + int64(int32(timestamp-t.newestTimestamp))
	position := t.origin + ticks*t.sampleRate/t.clockRate
	expected := max(t.newestEnd, now-t.newestTransit)
	switch {
	case !t.started:
		t.origin, ticks, position = now, 0, now
	case t.broken, position > expected+forwardJumpFrames*frame, position < t.newestEnd-backwardJumpFrames*frame:
		t.origin, ticks, position = expected, 0, expected
	case ticks <= t.newestTicks:
		return position
	}
	t.started, t.broken = true, false
	t.newestTimestamp, t.newestTicks, t.newestEnd, t.newestTransit = timestamp, ticks, position+samples, now-position
	return position
}

const (
	windowPackets = 200
	// outlierRatio is the number of packets in the window for each one that the target ignores.
	outlierRatio = 50
)

// transitWindow derives the target delay from the transit times of the last packets. A transit time
// is a packet's local arrival time minus its position, so it includes an arbitrary offset.
type transitWindow struct {
	arrivals [windowPackets]int64 // a ring
	sorted   [windowPackets]int64
	added    int
	target   int64
}

func (w *transitWindow) add(transit int64) {
	sorted, slot := w.sorted[:min(w.added, windowPackets)], &w.arrivals[w.added%windowPackets]
	if len(sorted) == windowPackets {
		if *slot == transit {
			w.added++
			return
		}
		i, _ := slices.BinarySearch(sorted, *slot)
		sorted = slices.Delete(sorted, i, i+1)
	}
	i, _ := slices.BinarySearch(sorted, transit)
	sorted = slices.Insert(sorted, i, transit)
	*slot = transit
	w.added++
	w.target = sorted[len(sorted)-1-len(sorted)/outlierRatio]
}
