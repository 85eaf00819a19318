package bridge

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// line makes noise at a level in -dBov. A pole near 1 turns hiss into rumble.
type line struct {
	level, pole, state float64
	random             *rand.Rand
}

func newLine(level, pole float64) *line {
	return &line{level: level, pole: pole, random: rand.New(rand.NewPCG(1, 1))}
}

func (l *line) makeFrame(gain float64) []int16 {
	pcm, rms := make([]int16, frameSamples), gain*32768*math.Pow(10, -l.level/20)
	for i := range pcm {
		l.state = l.pole*l.state + math.Sqrt(1-l.pole*l.pole)*l.random.NormFloat64()
		pcm[i] = int16(rms * l.state)
	}
	return pcm
}

func (l *line) countSpeech(d *speechDetector, frames int, gain float64) (count int) {
	for range frames {
		if d.classifyFrame(l.makeFrame(gain)).isSpeech {
			count++
		}
	}
	return count
}

func TestSteadyNoiseIsNotSpeech(t *testing.T) {
	for _, l := range []*line{newLine(42, 0), newLine(42, 0.95), newLine(35, 0), newLine(50, 0.8)} {
		var d speechDetector
		count := l.countSpeech(&d, 3000, 1)
		for _, gain := range []float64{0.9, 0.6, 0.2, 0, 0, 0, 0, 0, 0} { // concealed packet loss
			count += l.countSpeech(&d, 1, gain)
		}
		count += l.countSpeech(&d, 100, 1) + l.countSpeech(&d, 100, 0)
		l.countSpeech(&d, 100, 1) // the noise starts again
		if count += l.countSpeech(&d, 500, 1); count > 0 {
			t.Errorf("-%v dBov, pole %v: %d frames count as speech", l.level, l.pole, count)
		}
	}
}

// Every frame of the built-in prompts that stands out from the noise must pass, from the first on.
func TestSyllablesAreNotCut(t *testing.T) {
	library := must.Get(prompt.Load(""))(t)
	for _, c := range []struct{ noise, pole, gain float64 }{{42, 0, 0.5}, {42, 0.95, 0.5}, {50, 0, 0.15}, {70, 0, 0.1}} {
		for _, language := range []string{"en", "ja"} {
			var d speechDetector
			l, player := newLine(c.noise, c.pole), library.NewPlayer(language, codec.Narrowband)
			audible, cut := 0, 0
			for _, name := range []prompt.Name{prompt.WaitingRoom, prompt.Full, prompt.Goodbye, prompt.MutedByHost, prompt.Unavailable} {
				l.countSpeech(&d, 100, 1)
				player.Play(name)
				for frame, spokeAt := 0, math.MinInt32; frame < 400; frame++ {
					speech, mixed := make([]int16, frameSamples), l.makeFrame(1)
					player.Mix(speech)
					for i := range speech {
						speech[i] = int16(c.gain * float64(speech[i]))
					}
					if codec.Mix(mixed, speech); d.classifyFrame(mixed).isSpeech {
						spokeAt = frame
					}
					if float64(codec.MeasureLevel(speech)) < min(c.noise-9, 55) {
						if audible++; frame-spokeAt > hangoverTicks {
							cut++
						}
					}
				}
			}
			if audible < 100 || cut > 0 {
				t.Errorf("%s, %+v: %d of %d frames are cut", language, c, cut, audible)
			}
		}
	}
}
