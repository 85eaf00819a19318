package streamer

import (
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOnlyFailedMediaEndsTheSession(t *testing.T) {
	for state, want := range map[wire.MediaState]bool{wire.MediaDisconnected: false, wire.MediaFailed: true} {
		events := make(chan client.Event, 2)
		events <- &wire.Media{State: wire.MediaConnecting}
		events <- &wire.Media{State: state}
		close(events)
		if got := awaitMediaFailure(events); got != want {
			t.Errorf("%s: got %t", state, got)
		}
	}
}
