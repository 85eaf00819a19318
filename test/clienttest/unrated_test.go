package clienttest

import (
	"context"
	"fmt"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// The listeners have more microphones than audio slots, and the speaker's packets have no level.
func TestAudioWithoutLevelsIsHeardInAMeetingOfFive(t *testing.T) {
	m := newMeeting(t)
	var listeners []*member
	for i := range 4 {
		p := m.join(fmt.Sprint("Listener ", i), with(auto, publish(microphone)))
		callWithTimeout(t, "mute", func(ctx context.Context) error { return p.Mute(ctx, p.Local(wire.Microphone), true) })
		listeners = append(listeners, p)
	}
	speaker := m.join("Speaker", with(auto, publish(microphone)))
	track := speaker.Local(wire.Microphone)
	talk(t, track, nil)
	for _, p := range listeners {
		s := p.stream(wire.Microphone)
		for s.Track.ID != track.ID() {
			s = p.stream(wire.Microphone)
		}
		continuous(t, read(t, s, 20), audioClock)
	}
}
