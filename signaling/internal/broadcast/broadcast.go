// Package broadcast selects the tracks that the viewers of a room receive: one video track and the
// audio that belongs to it.
//
// A live encoder takes precedence, the newest first, so that viewers follow a publisher that
// reconnects. Otherwise viewers get all audio of the main room and the first of these videos:
//   - the screen share of the participant who joined last,
//   - the camera of the last active speaker,
//   - the camera selected before,
//   - a host's camera,
//   - the first camera.
//
// The state is plain data, keyed by participant and track id. The caller does the locking.
package broadcast

import (
	"cmp"
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Publisher is a participant in the main room.
type Publisher struct {
	ID     string
	Host   bool
	Stream bool // an encoder without end-to-end encryption
	Tracks []*wire.Track
}

// liveTrack returns the id of a live, unmuted track from one of the sources, or "".
func (p Publisher) liveTrack(sources ...wire.Source) string {
	for _, t := range p.Tracks {
		if t.Live && !t.Muted && slices.Contains(sources, t.Source) {
			return t.ID
		}
	}
	return ""
}

// Program is the tracks that every viewer receives.
type Program struct {
	Video       string   // "" if there is none
	Tracks      []string // includes Video
	Invalidated []string // subscriptions that the SFU has dropped since the previous Program
}

// State is the broadcast state of one room. The zero value is ready to use.
type State struct {
	blocked     bool
	speaker     string
	video       string
	invalidated []string
}

// Blocked reports whether the broadcast was ended by removal, which keeps viewers out for the rest
// of the meeting.
func (s *State) Blocked() bool { return s.blocked }

// End resets the selection after a broadcast. With block set, no new broadcast may start.
func (s *State) End(block bool) { *s = State{blocked: block, speaker: s.speaker} }

// SetSpeaker records the active speaker of the main room.
func (s *State) SetSpeaker(participant string) { s.speaker = participant }

// Invalidate records that the SFU has unsubscribed all viewers from a track, because its publisher
// moved to or from a breakout.
func (s *State) Invalidate(track string) { s.invalidated = append(s.invalidated, track) }

// SelectProgram chooses the tracks from the publishers, which are given in join order.
func (s *State) SelectProgram(publishers []Publisher) Program {
	program, ok := selectStream(publishers)
	if !ok {
		program = s.selectMeeting(publishers)
	}
	s.video = program.Video
	program.Invalidated, s.invalidated = s.invalidated, nil
	return program
}

// StreamVideo returns the video track of the WHIP stream that SelectProgram would choose, or "".
func StreamVideo(publishers []Publisher) string {
	program, _ := selectStream(publishers)
	return program.Video
}

func selectStream(publishers []Publisher) (program Program, ok bool) {
	for _, p := range slices.Backward(publishers) {
		if !p.Stream || p.liveTrack(wire.Camera, wire.Screen, wire.Microphone, wire.ScreenAudio) == "" {
			continue
		}
		for _, t := range p.Tracks {
			if t.Kind == wire.KindVideo && program.Video == "" {
				program.Video = t.ID
			}
			if t.Kind == wire.KindAudio || t.ID == program.Video {
				program.Tracks = append(program.Tracks, t.ID)
			}
		}
		return program, true
	}
	return program, false
}

func (s *State) selectMeeting(publishers []Publisher) (program Program) {
	var screen, speaker, previous, host, first string
	for _, p := range publishers {
		screen = cmp.Or(p.liveTrack(wire.Screen), screen)
		switch camera := p.liveTrack(wire.Camera); {
		case camera == "":
		case p.ID == s.speaker:
			speaker = camera
		case camera == s.video:
			previous = camera
		case host == "" && p.Host:
			host = camera
		case first == "":
			first = camera
		}
		for _, t := range p.Tracks {
			if t.Kind == wire.KindAudio {
				program.Tracks = append(program.Tracks, t.ID)
			}
		}
	}
	if program.Video = cmp.Or(screen, speaker, previous, host, first); program.Video != "" {
		program.Tracks = append(program.Tracks, program.Video)
	}
	return program
}

// Subscriptions is the set of tracks that one viewer receives.
type Subscriptions map[string]bool

// Reconcile compares the set with a program. It deletes and returns the tracks to unsubscribe
// from, and returns the tracks to subscribe to; the caller adds each of those once it succeeds.
func (s Subscriptions) Reconcile(p Program) (unsubscribe, subscribe []string) {
	for _, track := range p.Invalidated {
		delete(s, track)
	}
	for track := range s {
		if !slices.Contains(p.Tracks, track) {
			unsubscribe = append(unsubscribe, track)
			delete(s, track)
		}
	}
	for _, track := range p.Tracks {
		if !s[track] {
			subscribe = append(subscribe, track)
		}
	}
	return unsubscribe, subscribe
}
