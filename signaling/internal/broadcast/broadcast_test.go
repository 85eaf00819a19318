package broadcast

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func publisher(id string, video wire.Source) Publisher {
	return Publisher{ID: id, Tracks: []*wire.Track{
		{ID: id + "-audio", Source: wire.Microphone, Kind: wire.KindAudio, Live: true},
		{ID: id + "-video", Source: video, Kind: wire.KindVideo, Live: true},
	}}
}

func TestVideoPrecedence(t *testing.T) {
	first, host, screen := publisher("first", wire.Camera), publisher("host", wire.Camera), publisher("screen", wire.Screen)
	oldStream, newStream := publisher("old", wire.Camera), publisher("new", wire.Camera)
	host.Host, oldStream.Stream, newStream.Stream = true, true, true
	var s State
	check := func(want []string, publishers ...Publisher) {
		t.Helper()
		if got := s.SelectProgram(publishers); !slices.Equal(got.Tracks, want) || got.Video != want[len(want)-1] {
			t.Errorf("program %+v, want tracks %v", got, want)
		}
	}
	check([]string{"first-audio", "first-video"}, first)
	check([]string{"first-audio", "host-audio", "first-video"}, first, host) // the previous choice stays
	s.End(false)
	check([]string{"first-audio", "host-audio", "host-video"}, first, host)
	s.SetSpeaker("first")
	check([]string{"first-audio", "host-audio", "first-video"}, first, host)
	check([]string{"first-audio", "screen-audio", "screen-video"}, first, screen)
	check([]string{"new-audio", "new-video"}, oldStream, newStream, screen)
	first.Tracks[1].Muted = true
	check([]string{"first-audio", "host-audio", "host-video"}, first, host)
}

func TestInvalidatedTrackIsSubscribedAgain(t *testing.T) {
	var s State
	publishers := []Publisher{publisher("ann", wire.Camera)}
	have := Subscriptions{"ann-audio": true, "ann-video": true, "gone": true}
	s.Invalidate("ann-video")
	unsubscribe, subscribe := have.Reconcile(s.SelectProgram(publishers))
	if !slices.Equal(unsubscribe, []string{"gone"}) || !slices.Equal(subscribe, []string{"ann-video"}) {
		t.Errorf("unsubscribe %v, subscribe %v", unsubscribe, subscribe)
	}
	have["ann-video"] = true
	if unsubscribe, subscribe = have.Reconcile(s.SelectProgram(publishers)); unsubscribe != nil || subscribe != nil {
		t.Errorf("second pass: unsubscribe %v, subscribe %v", unsubscribe, subscribe)
	}
}

func TestOnlyRemovalBlocks(t *testing.T) {
	for _, block := range []bool{false, true} {
		var s State
		if s.End(block); s.Blocked() != block {
			t.Errorf("End(%v): Blocked = %v", block, s.Blocked())
		}
	}
}
