package dtmf

import (
	"math"
	"slices"
	"testing"
)

func TestDetectKeyLeavesAudioUnchanged(t *testing.T) {
	pcm := make([]int16, analysisRate/5)
	for i := range len(pcm) / 2 {
		phase := 2 * math.Pi * float64(i) / analysisRate
		pcm[i] = int16(400 * (math.Sin(941*phase) + math.Sin(1209*phase))) // 1 dB above minPower
	}
	var r Receiver
	frame, original, keys := slices.Repeat([]int16{1000}, 2*blockSamples), slices.Clone(pcm), ""
	r.FilterFrame(frame)
	for next := range slices.Chunk(pcm, len(frame)) {
		if key := r.DetectKey(next); key != 0 {
			keys += string(key)
		}
	}
	if keys != "*" || !slices.Equal(pcm, original) {
		t.Errorf("keys %q; audio unchanged: %v", keys, slices.Equal(pcm, original))
	}
	if r.FilterFrame(frame); slices.Max(frame) != 0 {
		t.Error("the filter has replayed earlier audio")
	}
}
