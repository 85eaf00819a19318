package playout

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestDTXKeepsSpeechAndBackgroundNoise(t *testing.T) {
	b, frame := must.Get(New(codec.Opus, codec.Wideband))(t), make([]int16, codec.MaxFrameSamples)
	var levels []uint8
	for i, packet := range audiotest.EncodeDTX(t) {
		if packet != nil {
			b.Push(uint32(960*i), packet)
		}
		b.Read(frame)
		levels = append(levels, codec.MeasureLevel(frame))
	}
	for i := audiotest.DTXPeriod; i < len(levels); i++ {
		// The buffer and the codec delay the audio by less than two frames.
		phase := i % audiotest.DTXPeriod
		clipped := phase >= 1 && phase < audiotest.DTXTalkspurt && levels[i] > 30
		uneven := phase > audiotest.DTXTalkspurt+5 && (levels[i] < 42 || levels[i] > 62)
		if clipped || uneven {
			t.Fatalf("frame %d has the level -%d dBov; all levels: %v", i, levels[i], levels)
		}
	}
	if b.Stats() != (Stats{}) {
		t.Errorf("%+v", b.Stats())
	}
	for range 50 {
		b.Read(frame)
	}
	if b.Read(frame) {
		t.Error("the comfort noise outlasts the stream")
	}
}

func TestIsolationCompletesDuringDTX(t *testing.T) {
	b, frame := must.Get(New(codec.Opus, codec.Wideband))(t), make([]int16, codec.MaxFrameSamples)
	for i, packet := range audiotest.EncodeDTX(t)[:125] {
		if i == 100 {
			b.Isolate()
		}
		if packet != nil {
			b.Push(uint32(960*i), packet)
		}
		b.Read(frame)
	}
	if !b.IsIsolated() {
		t.Error("the old decoder is in use after 500 ms")
	}
}
