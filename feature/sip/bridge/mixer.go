package bridge

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/audioport"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// input is one frame of a source or a talker.
type input struct {
	pcm  []int16
	keys []audioport.KeyID // a listener must hold all of them
	from *member           // nil for a source

	converter *codec.RateConverter
	converted []int16 // pcm at the other sample rate; nil until a listener needs it
}

func (in *input) isAudibleTo(m *member, now time.Time) bool {
	for _, key := range in.keys {
		if !m.holdsKey(key, now) {
			return false
		}
	}
	return in.from != m && len(in.keys) > 0
}

// readFrame returns the frame at the sample rate that gives it the length n.
func (in *input) readFrame(n int) []int16 {
	if len(in.pcm) == n {
		return in.pcm
	}
	if in.converter == nil {
		in.converter = codec.NewRateConverter(len(in.pcm) * codec.FramesPerSecond)
	}
	if in.converted == nil {
		in.converted = in.converter.Convert(in.pcm)
	}
	return in.converted
}

// mixer mixes the inputs of one tick. All callers that hear every input get the same mix.
type mixer struct {
	tick            int64
	inputs, audible []*input
	narrow, wide    sharedMix
}

type sharedMix struct {
	tick    int64
	pcm     []int16
	limiter limiter
	stream  codec.SharedStream
}

func (x *mixer) startTick(tick int64) {
	x.tick, x.inputs = tick, slices.Delete(x.inputs, 0, len(x.inputs))
}

func (x *mixer) addInput(in *input) {
	in.converted = nil
	x.inputs = append(x.inputs, in)
}

// mixFrame writes what a member hears to out. If that is the shared mix, it returns its stream.
func (x *mixer) mixFrame(m *member, out []int16, now time.Time) *codec.SharedStream {
	x.audible = x.audible[:0]
	for _, in := range x.inputs {
		if in.isAudibleTo(m, now) {
			x.audible = append(x.audible, in)
		}
	}
	if len(x.audible) < len(x.inputs) {
		x.sumInputs(out, &m.limiter)
		return nil
	}
	shared := &x.narrow
	if m.bridge.sampleRate == codec.Wideband {
		shared = &x.wide
	}
	if shared.tick == x.tick {
		copy(out, shared.pcm)
	} else {
		x.sumInputs(out, &shared.limiter)
		shared.tick, shared.pcm = x.tick, append(shared.pcm[:0], out...)
		shared.stream.Write(out)
	}
	m.limiter = shared.limiter
	return &shared.stream
}

func (x *mixer) sumInputs(out []int16, l *limiter) {
	var buffer [codec.MaxFrameSamples]int32
	sum, noise := buffer[:len(out)], loadComfortNoise()
	for i, sample := range noise[x.tick*int64(len(out))%int64(len(noise)):][:len(out)] {
		sum[i] = int32(sample)
	}
	for _, in := range x.audible {
		for i, sample := range in.readFrame(len(out)) {
			sum[i] += int32(sample)
		}
	}
	l.limitFrame(out, sum)
}

// loadComfortNoise returns a loop of low-pass noise at -66 dBov, by which a caller can tell a quiet
// meeting from a dead line. It is too long to be heard as a loop.
var loadComfortNoise = sync.OnceValue(func() []int8 {
	noise, level := make([]int8, 5*codec.Wideband), 0.0
	for i := range noise {
		level = 0.7*level + 20*(2*rand.Float64()-1)
		noise[i] = int8(math.Round(level))
	}
	return noise
})

// limiterRelease is the gain that a limiter recovers per frame.
const limiterRelease = 0.02

// limiter lowers the gain at once where a sum would clip, and restores it gradually.
type limiter struct {
	attenuation float32 // 1 - gain
}

func (l *limiter) limitFrame(out []int16, sum []int32) {
	peak := int32(math.MaxInt16)
	for _, sample := range sum {
		peak = max(peak, sample, -sample)
	}
	l.attenuation = max(l.attenuation-limiterRelease, 1-math.MaxInt16/float32(peak))
	gain := 1 - l.attenuation
	for i, sample := range sum {
		out[i] = int16(float32(sample) * gain)
	}
}
