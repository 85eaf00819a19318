package video

import (
	"maps"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const firstSuspension, longestSuspension = 2 * time.Second, time.Minute

// rankTracks returns the video of the other participants: screens, then the cameras of those in the
// spotlight, of the latest speakers and of the rest.
func rankTracks(roster []wire.Participant, self string, speakers []string) []wire.Track {
	var screens, cameras []wire.Track
	ranks := map[string]int{}
	for _, p := range roster {
		for _, t := range p.Tracks {
			switch {
			case p.ID == self || p.Withheld || t.Muted || !t.Live:
			case t.Source == wire.Screen:
				screens = append(screens, t)
			case t.Source == wire.Camera:
				if cameras, ranks[t.ID] = append(cameras, t), slices.Index(speakers, p.ID); p.Spotlight {
					ranks[t.ID] += len(speakers) + 1
				}
			}
		}
	}
	slices.SortStableFunc(cameras, func(a, b wire.Track) int { return ranks[b.ID] - ranks[a.ID] })
	return append(screens, cameras...)
}

type suspension struct {
	until     time.Time
	length    time.Duration
	overLimit bool
}

// suspensions holds the tracks that could not be shown, by ID. They are tried again with a backoff, since
// their senders may adapt.
type suspensions map[string]suspension

func (all suspensions) suspendTrack(id string, overLimit bool, now time.Time) {
	length := min(max(2*all[id].length, firstSuspension), longestSuspension)
	all[id] = suspension{now.Add(length), length, overLimit}
}

// selectTrack returns the first track that the endpoint can show, if any, and why it cannot show another.
func (all suspensions) selectTrack(tracks []wire.Track, terms rtpleg.VideoTerms, now time.Time) (best wire.Track, problem string) {
	maps.DeleteFunc(all, func(id string, _ suspension) bool {
		return !slices.ContainsFunc(tracks, func(t wire.Track) bool { return t.ID == id })
	})
	if !terms.Send {
		return best, ""
	}
	for _, t := range slices.Backward(tracks) {
		if _, ok := findFormat(terms, rtp.ParseCodec(t.Codec)); !ok {
			problem = ProblemSenderCodec
			continue
		}
		if all[t.ID].overLimit {
			problem = ProblemSenderLimit
		}
		if !now.Before(all[t.ID].until) {
			best = t
		}
	}
	return best, problem
}
