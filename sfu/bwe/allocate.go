package bwe

import (
	"math"
	"slices"
)

// Candidate is one way to send a stream: a simulcast stream with a spatial and a temporal layer.
type Candidate struct {
	Rate   Bitrate // measured
	Pixels uint32  // per frame; 0 if unknown
	Frames uint8   // per second; 0 if unknown
}

// Stream is one track that can be sent to a receiver, and how the receiver displays it.
type Stream struct {
	Candidates []Candidate // in ascending order of bitrate
	Current    int         // the candidate that is being sent, or -1
	Pixels     uint32      // the displayed size; 0 if the video is hidden, and then it is not sent
	Audio      bool        // always sent
	Screen     bool        // ranks above cameras, and prefers resolution to frame rate
	Pinned     bool        // counts as four times its size
	Speaker    bool        // counts as twice its size
}

// Allocation sums up what Allocate has chosen.
type Allocation struct {
	Used Bitrate
	Need Bitrate // the budget for the cheapest upgrade, or 0 if there is none; see Estimator.Want
}

// The margins keep a fluctuating estimate from switching layers back and forth (TestNoFlapping).
const (
	upMargin     = 1.12 // an upgrade needs this multiple of the resulting bitrate
	downMargin   = 1.03 // a downgrade leaves this much headroom, so that the next one does not follow at once
	keepMargin   = 0.95 // the current choice stays while the budget covers this fraction of it
	minRankRatio = 2    // a stream gives bitrate to another only if its rank stays this many times the other's
	bigEnough    = 0.7  // a candidate with this fraction of the displayed pixels makes larger ones useless
	maxStreams   = 512  // video at this index or beyond gets nothing; audio streams take up indices too
)

// Allocate chooses a candidate for each stream within the budget, or -1 for none, and writes the choices to out,
// which is as long as streams. It is a pure function of its arguments.
//
// Audio comes first, whatever it costs. While the budget lasts, each visible video then gets its lowest candidate, and
// a screen share its best. The rest goes step by step to the video with the fewest bits per displayed pixel. The budget is
// divided anew only if the current choice no longer fits or isFairer prefers the new one. Otherwise there are only upgrades.
func Allocate(budget Bitrate, streams []Stream, out []int) Allocation {
	var audio, current Bitrate
	for i := range streams {
		s := &streams[i]
		if out[i] = -1; s.Audio {
			out[i] = len(s.Candidates) - 1
			audio += s.getRate(out[i])
		} else if i < maxStreams && s.Pixels > 0 {
			out[i] = s.findUseful(s.Current)
			current += s.getRate(out[i])
		}
	}
	var buffer [maxStreams]int
	n, video := min(len(streams), maxStreams), max(budget-audio, 0)
	fresh, overBudget, margin := buffer[:n], current > video/keepMargin, Bitrate(upMargin)
	for i := range fresh {
		if fresh[i] = -1; streams[i].Audio {
			fresh[i] = out[i]
		}
	}
	if overBudget {
		margin = downMargin
	}
	if upgradeStreams(video/margin, streams[:n], fresh); overBudget || isFairer(streams[:n], fresh, out) {
		copy(out, fresh)
	} else {
		upgradeStreams(video/upMargin-current, streams[:n], out)
	}
	return sumAllocation(audio, streams, out)
}

// upgradeStreams spends a bitrate on upgrades, always for the video with the lowest rank.
func upgradeStreams(left Bitrate, streams []Stream, choice []int) {
	var done [maxStreams]bool
	for {
		best, bestRank := -1, math.Inf(1)
		for i := range streams {
			if s := &streams[i]; !s.Audio && s.Pixels > 0 && !done[i] {
				if rank := s.computeRank(choice[i]); rank < bestRank {
					best, bestRank = i, rank
				}
			}
		}
		if best < 0 {
			return
		}
		s := &streams[best]
		next := s.findUpgrade(choice[best])
		cost := s.getRate(next) - s.getRate(choice[best])
		if done[best] = next < 0 || cost > left; !done[best] {
			left, choice[best] = left-cost, next
		}
	}
}

// isFairer reports whether every stream that fresh downgrades stays far better off than one that it upgrades is now.
func isFairer(streams []Stream, fresh, current []int) bool {
	taker, giver := math.Inf(1), math.Inf(1)
	for i := range streams {
		if fresh[i] > current[i] {
			taker = min(taker, streams[i].computeRank(current[i]))
		} else if fresh[i] < current[i] {
			giver = min(giver, streams[i].computeRank(fresh[i]))
		}
	}
	if giver < 0 { // the giver would get nothing, which only a much larger video without a picture justifies
		return taker < minRankRatio*giver
	}
	return !math.IsInf(giver, 1) && minRankRatio*taker < giver
}

func sumAllocation(audio Bitrate, streams []Stream, choice []int) Allocation {
	video, step := Bitrate(0), Unlimited
	for i := range streams[:min(len(streams), maxStreams)] {
		if s := &streams[i]; !s.Audio && s.Pixels > 0 {
			video += s.getRate(choice[i])
			if next := s.findUpgrade(choice[i]); next >= 0 {
				step = min(step, s.getRate(next)-s.getRate(choice[i]))
			}
		}
	}
	if step == Unlimited {
		return Allocation{Used: audio + video}
	}
	return Allocation{Used: audio + video, Need: (audio + (video+max(step, 0))*upMargin).Floor() + 1}
}

func (s *Stream) getRate(c int) Bitrate {
	if c < 0 {
		return 0
	}
	return s.Candidates[c].Rate
}

// computeRank returns how well off the stream is with candidate c. Videos without a picture have negative ranks,
// so they are served first. Among those with and those without, screens come first.
func (s *Stream) computeRank(c int) float64 {
	weight := float64(s.Pixels)
	if s.Speaker {
		weight *= 2
	}
	if s.Pinned {
		weight *= 4
	}
	if s.Screen {
		weight *= 1e12 // outweighs any difference in bitrate and size, so that screens precede cameras (TestAllocate)
	}
	if c < 0 {
		return -weight
	}
	return float64(s.getRate(c)) / weight
}

// isUseful reports whether candidate c is being received, and no smaller one is already big enough for the display.
func (s *Stream) isUseful(c int) bool {
	return s.Candidates[c].Rate > 0 && !slices.ContainsFunc(s.Candidates, func(other Candidate) bool {
		return other.Pixels < s.Candidates[c].Pixels && float64(other.Pixels) >= bigEnough*float64(s.Pixels)
	})
}

// findUseful returns the highest useful candidate up to c, or -1.
func (s *Stream) findUseful(c int) int {
	for c = min(c, len(s.Candidates)-1); c >= 0 && !s.isUseful(c); {
		c--
	}
	return max(c, -1)
}

// findUpgrade returns the next useful candidate with a higher quality than c, or -1.
func (s *Stream) findUpgrade(c int) int {
	for i := c + 1; i < len(s.Candidates); i++ {
		if s.isUseful(i) && (c < 0 || s.computeQuality(i) > s.computeQuality(c)) {
			return i
		}
	}
	return -1
}

func (s *Stream) computeQuality(i int) float64 {
	switch c := s.Candidates[i]; {
	case c.Pixels == 0:
		return float64(c.Rate)
	case s.Screen:
		return float64(c.Pixels) + float64(c.Frames)/256
	default:
		return float64(c.Pixels) * math.Sqrt(float64(max(c.Frames, 1)))
	}
}
