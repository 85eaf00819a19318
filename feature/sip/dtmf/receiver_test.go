package dtmf

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/playout"
	"github.com/sotto-edge/sotto/internal/media/codec"
)

// receiveAll returns the keys in the audio, and the receiver's output.
func receiveAll(audio []int16, rate int) (keys string, output []int16) {
	var r Receiver
	size := rate / 50
	output = append(slices.Clone(audio), make([]int16, 3*size-len(audio)%size)...)
	for frame := range slices.Chunk(output, size) {
		if key := r.FilterFrame(frame); key != 0 {
			keys += string(key)
		}
	}
	return keys, output
}

// signal describes how a key is sent. Levels are in dBm0.
type signal struct {
	row, column           float64
	rowError, columnError float64
	noise                 float64 // 0: none
	patternMs             []int   // on, off, on…
}

func (s signal) render(index, rate int, random *rand.Rand) []int16 {
	amplitude := func(dBm0 float64) float64 { return 32767 * math.Pow(10, (dBm0-3.14)/20) }
	audio := make([]int16, random.IntN(rate/50))
	rowPhase, columnPhase := 7*random.Float64(), 7*random.Float64()
	row, column, noise := amplitude(s.row), amplitude(s.column), amplitude(s.noise)
	for part, ms := range s.patternMs {
		for range ms * rate / 1000 {
			angle, x := 2*math.Pi*float64(len(audio))/float64(rate), 0.0
			if part%2 == 0 {
				x = row*math.Sin(rowPhase+angle*frequencies[index/4]*(1+s.rowError)) +
					column*math.Sin(columnPhase+angle*frequencies[4+index%4]*(1+s.columnError))
			}
			if s.noise != 0 {
				x += random.NormFloat64() * noise / math.Sqrt2
			}
			audio = append(audio, int16(max(-32768, min(32767, x))))
		}
	}
	return audio
}

// The limits of ITU-T Q.24, for every key at random phases and offsets in the frame.
func TestReceiverLimits(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	expect := func(presses int, s signal) {
		t.Helper()
		for trial := range 8 * len(keypad) {
			index, rate := trial/8, 8000<<(trial%2)
			keys, output := receiveAll(s.render(index, rate, random), rate)
			if want := slices.Repeat([]byte{keypad[index]}, presses); keys != string(want) {
				t.Errorf("%+v at %d Hz: keys %q, want %q", s, rate, keys, want)
				return
			}
			if presses > 0 && s.noise == 0 && slices.Max(output) != 0 {
				t.Errorf("%+v at %d Hz: a part of key %q remains in the audio", s, rate, keys)
				return
			}
		}
	}
	shortest, long := []int{40}, []int{200}
	for _, levels := range [][2]float64{{-3, -3}, {-25, -25}, {-17, -25}, {-25, -21}} {
		s := signal{row: levels[0], column: levels[1], patternMs: shortest}
		for _, s.rowError = range []float64{-0.015, 0, 0.015} {
			for _, s.columnError = range []float64{-0.015, 0, 0.015} {
				expect(1, s)
			}
		}
		for _, deviation := range []float64{-0.035, 0.035} {
			expect(0, signal{row: s.row, column: s.column, rowError: deviation, patternMs: long})
			expect(0, signal{row: s.row, column: s.column, columnError: deviation, patternMs: long})
		}
		expect(0, signal{row: s.row, column: s.column, patternMs: []int{23}})
		expect(2, signal{row: s.row, column: s.column, patternMs: []int{40, 40, 40}})
		expect(1, signal{row: s.row, column: s.column, patternMs: []int{50, 10, 50}})
	}
	expect(1, signal{row: 0, column: 0, patternMs: shortest}) // clipped
	expect(1, signal{row: -20, column: -20, noise: -32, patternMs: []int{50}})
	expect(1, signal{row: -20, column: -20, noise: -32, patternMs: []int{1000}})
	expect(0, signal{row: -55, column: -55, patternMs: long})
	expect(0, signal{row: -10, column: -90, patternMs: long})
	expect(0, signal{row: -90, column: -10, patternMs: long})
}

func TestKeysSurviveCodecsAndLoss(t *testing.T) {
	for _, c := range []codec.Codec{codec.PCMU, codec.PCMA, codec.G722, codec.Opus} {
		for _, lostFrame := range []int{-1, 3} { // of each key
			rate := c.SampleRate()
			var audio []int16
			for _, key := range []byte(keypad) {
				audio = slices.Concat(audio, Generate(key, 140*time.Millisecond, rate), make([]int16, rate*60/1000))
			}
			encoder, _ := codec.NewEncoder(c, rate)
			decoder, _ := codec.NewDecoder(c, rate)
			for i, frame := range slices.Collect(slices.Chunk(audio, rate/50)) {
				payload, err := encoder.Encode(nil, frame)
				if i%10 == lostFrame {
					decoder.Conceal(frame, nil)
				} else if err != nil || decoder.Decode(frame, payload) != nil {
					t.Fatalf("%s: frame %d is not coded", c, i)
				}
			}
			if keys, _ := receiveAll(audio, rate); keys != keypad {
				t.Errorf("%s without frame %d: keys %q", c, lostFrame, keys)
			}
		}
	}
}

// The jitter buffer stretches and shortens the audio as it adapts, which must not split or merge keys.
func TestKeysSurviveJitter(t *testing.T) {
	const keys = "1100557799"
	for _, ms := range []int{50, 200} {
		for _, jitter := range []int{2, 6} {
			wrong := 0
			for seed := range uint64(50) {
				random := rand.New(rand.NewPCG(seed, 5))
				audio := make([]int16, 16000+random.IntN(160))
				for _, key := range []byte(keys) {
					audio = slices.Concat(audio, Generate(key, time.Duration(ms)*time.Millisecond, 8000), make([]int16, 8*ms))
				}
				audio = append(audio, make([]int16, 3200-len(audio)%160)...)
				encoder, _ := codec.NewEncoder(codec.PCMU, 8000)
				payloads, _ := encoder.Encode(nil, audio)
				buffer, _ := playout.New(codec.PCMU, 8000)
				arrivals := map[int][]int{}
				for i := range len(audio) / 160 {
					at := i + random.IntN(jitter)
					arrivals[at] = append(arrivals[at], i)
					for _, packet := range arrivals[i] {
						buffer.Push(uint32(160*packet), payloads[160*packet:][:160])
					}
					buffer.Read(audio[160*i:][:160])
				}
				if got, _ := receiveAll(audio, 8000); got != keys {
					wrong++
				}
			}
			if wrong > 0 {
				t.Errorf("keys of %d ms with %d ms of jitter: %d of 50 codes are wrong", ms, 20*(jitter-1), wrong)
			}
		}
	}
}

func makeNoise(samples int) []int16 {
	random, noise := rand.New(rand.NewPCG(3, 4)), make([]int16, samples)
	for i := range noise {
		noise[i] = int16(random.NormFloat64() * 2000)
	}
	return noise
}

func TestOtherAudioIsOnlyDelayed(t *testing.T) {
	for _, rate := range []int{8000, 16000} {
		noise := makeNoise(rate)
		if keys, output := receiveAll(noise, rate); keys != "" || !slices.Equal(output[rate*3/100:][:rate], noise) {
			t.Errorf("%d Hz: the audio has changed; keys %q", rate, keys)
		}
		var r Receiver
		if n := testing.AllocsPerRun(10, func() { r.FilterFrame(noise[:rate/50]) }); n != 0 {
			t.Errorf("%v allocations", n)
		}
	}
}

func BenchmarkFilterFrame(b *testing.B) {
	var r Receiver
	noise, frame := makeNoise(8000), make([]int16, 160)
	for i := 0; b.Loop(); i++ {
		copy(frame, noise[i%50*160:])
		r.FilterFrame(frame)
	}
}
