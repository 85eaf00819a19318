package faults

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/quantile"
)

// A gap is the longest time between two frames of a track. Times are relative to the fault.
type gap struct {
	from, to time.Duration
	arrivals []time.Duration // of all frames of the track
}

func (g gap) length() time.Duration { return g.to - g.from }

// findGap returns the longest interval between sorted arrivals that overlaps a window. The time from
// the last arrival to the end of the window counts too, so a track that never resumes has a gap.
func findGap(arrivals []time.Duration, from, to time.Duration) gap {
	longest, previous := gap{arrivals: arrivals}, from
	if len(arrivals) > 0 {
		previous = min(from, arrivals[0])
	}
	for _, at := range append(slices.Clip(arrivals), to) {
		if at > from && previous < to && at-previous > longest.length() {
			longest.from, longest.to = previous, at
		}
		previous = at
	}
	return longest
}

func longerGap(a, b gap) gap {
	if b.length() > a.length() {
		return b
	}
	return a
}

// clientGaps are the longest gaps of one client in one round.
type clientGaps struct {
	audio, video gap
	before       gap // of any track, before the fault
}

func (c clientGaps) worst() gap { return longerGap(c.audio, c.video) }

// A round is the outcome of one fault.
type round struct {
	clients         []clientGaps
	offers, rejoins int
}

// collectGaps returns one gap of each client in each round, in seconds.
func collectGaps(rounds []round, pick func(clientGaps) gap) (seconds quantile.Samples) {
	for _, r := range rounds {
		for _, c := range r.clients {
			seconds = append(seconds, pick(c).length().Seconds())
		}
	}
	return seconds
}
