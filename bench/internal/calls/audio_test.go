package calls

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

func TestReceptionFindsMarkersAndLoss(t *testing.T) {
	speech, err := encodeSpeech(codec.PCMU)
	if err != nil {
		t.Fatal(err)
	}
	const shift, missing, silent = 40, 70, 80
	stream := bytes.Repeat(bytes.Join(speech, nil), 4)[10*frameSamples-shift:]
	var r reception
	var onsets []time.Duration
	for frame := range 3 * loopFrames {
		payload := stream[frame*frameSamples:][:frameSamples]
		if frame == silent {
			payload = bytes.Repeat([]byte{0xff}, frameSamples)
		}
		if frame == missing {
			continue
		}
		if offset, ok := r.addPacket(uint32(frame*frameSamples)-1000, payload); ok { // the timestamp wraps
			onsets = append(onsets, (time.Duration(frame*frameSamples)*sampleDuration + offset).Truncate(time.Millisecond))
		}
	}
	if want := []time.Duration{805 * time.Millisecond, 1805 * time.Millisecond, 2805 * time.Millisecond}; !slices.Equal(onsets, want) {
		t.Errorf("markers at %v, want %v", onsets, want)
	}
	if due, lost := r.countFrames(3*time.Second, true); due != 150 || lost != 2 {
		t.Errorf("%d of %d frames lost, want 2 of 150", lost, due)
	}
	if _, lost := r.countFrames(4*time.Second, false); lost != 1+50-stallFrames {
		t.Errorf("%d frames lost from a stream that stopped a second early", lost)
	}
}
