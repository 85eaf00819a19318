package codec

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

type countingEncoder struct {
	Encoder
	frames int
}

func (e *countingEncoder) Encode(dst []byte, pcm []int16) ([]byte, error) {
	e.frames++
	return e.Encoder.Encode(dst, pcm)
}

// A listener follows the shared stream, has a mix of its own while it talks, and follows again.
func TestSharedEncodingSwitchesSmoothly(t *testing.T) {
	for _, c := range []Codec{PCMU, G722, Opus} {
		rate := c.SampleRate()
		n := rate / FramesPerSecond
		var stream SharedStream
		listener, other, decoder := must.Get(NewSharingEncoder(c, rate))(t), must.Get(NewSharingEncoder(c, rate))(t), must.Get(NewDecoder(c, rate))(t)
		own := &countingEncoder{Encoder: listener.own}
		listener.own = own
		for frame := range 200 {
			mix, shared, heard := audiotest.Tone(437, rate, frame*n, n), audiotest.Tone(437, rate, frame*n, n), make([]int16, n)
			if frame >= 80 && frame < 100 {
				Mix(shared, audiotest.Tone(1500, rate, frame*n, n))
			}
			stream.Write(shared)
			must.Get(other.Encode(nil, shared, &stream))(t)
			must.Succeed(t, decoder.Decode(heard, must.Get(listener.Encode(nil, mix, &stream))(t)))
			tone, echo := audiotest.MeasureTone(heard, 437, rate), audiotest.MeasureTone(heard, 1500, rate)
			if frame > 3 && (tone < 0.7 || tone > 1.3 || echo > 0.05) {
				t.Errorf("%s, frame %d: amplitude %.2f, and %.2f of the listener's own voice", c, frame, tone, echo)
			}
		}
		if own.frames > 20+2*followFrames+primingFrames {
			t.Errorf("%s: the listener encoded %d of 200 frames", c, own.frames)
		}
	}
}
