package bridge

import (
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// An Opus packet without data repeats earlier audio (RFC 6716 §3.2.1), and a hostile server can send one
// as plaintext. What a caller without the key then hears must not depend on the encrypted audio.
func TestDecoderStateKeepsItsKey(t *testing.T) {
	for _, pause := range []int{0, 3, 20} {
		overhear := func(hz float64) (heard []int16) {
			s, encoder := must.Get(newSource())(t), must.Get(codec.NewEncoder(codec.Opus, codec.Narrowband))(t)
			for tick := range 60 {
				f := audioport.IncomingFrame{MID: "0", Timestamp: uint32(tick * opusTimestampsPerTick), Key: firstKey}
				f.Data = must.Get(encoder.Encode(nil, audiotest.Tone(hz, codec.Narrowband, tick*frameSamples, frameSamples)))(t)
				if tick >= 10 {
					f.Data, f.Key = []byte{f.Data[0] &^ 3}, audioport.Plaintext
				}
				if tick < 10 || tick >= 10+pause {
					s.pushFrame(&f)
				}
				if !s.decodeFrame() {
					continue
				}
				new(mixer).addInput(&s.input)
				// No narrowband caller listens in between, so the converter keeps its history.
				if !slices.Contains(s.input.keys, firstKey) {
					heard = append(heard, s.input.readFrame(frameSamples)...)
				} else if tick < 10 {
					s.input.readFrame(frameSamples)
				}
			}
			return heard
		}
		if low, high := overhear(400), overhear(1000); len(low) == 0 {
			t.Errorf("pause of %d ticks: the source still requires the old key", pause)
		} else if !slices.Equal(low, high) {
			t.Errorf("pause of %d ticks: encrypted audio leaks at -%d dBov", pause, codec.MeasureLevel(low[:frameSamples]))
		}
	}
}
