package client

import (
	"testing"

	"github.com/pion/webrtc/v4"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// pion reports a track from a goroutine of its own. An offer can detach the receiver from its
// transceiver before that runs.
func TestTrackOfADetachedReceiverIsIgnored(t *testing.T) {
	receiver := must.Get(webrtc.NewAPI().NewRTPReceiver(webrtc.RTPCodecTypeAudio, new(webrtc.DTLSTransport)))(t)
	m := &media{slots: map[string]*slot{}}
	if m.receive(new(webrtc.TrackRemote), receiver); len(m.slots) != 0 {
		t.Errorf("slots: %v", m.slots)
	}
}
