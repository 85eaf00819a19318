//go:build linux

package siptest

import (
	"fmt"
	"math"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Recording returns all audio that a peer has received so far.
type Recording func() prompt.Audio

// toneAmplitude returns the median amplitude of a frequency over the 40 ms windows of the audio.
// The median ignores the gaps that a busy machine causes.
func toneAmplitude(a prompt.Audio, hertz int) float64 {
	size := a.Rate / 25
	coefficient := 2 * math.Cos(2*math.Pi*float64(hertz)/float64(a.Rate))
	var amplitudes []float64
	for window := range slices.Chunk(a.Samples, size) {
		var s1, s2 float64 // Goertzel's algorithm, under a Hann window
		for i, sample := range window {
			weight := 1 - math.Cos(2*math.Pi*float64(i)/float64(size))
			s1, s2 = weight*float64(sample)+coefficient*s1-s2, s1
		}
		amplitudes = append(amplitudes, 2*math.Sqrt(max(0, s1*s1+s2*s2-coefficient*s1*s2))/float64(size))
	}
	slices.Sort(amplitudes)
	return amplitudes[len(amplitudes)/2]
}

// Amplitudes of a tone.
const audible, inaudible = 1000, 100

// HasTone reports whether any 200 ms of the audio from a sample on have a tone, in Hz.
func (r Recording) HasTone(hertz, start int) bool {
	a := r()
	for span := a.Rate / 5; span > 0 && start+span <= len(a.Samples); start += span {
		if toneAmplitude(prompt.Audio{Rate: a.Rate, Samples: a.Samples[start : start+span]}, hertz) > audible {
			return true
		}
	}
	return false
}

// AwaitTones waits for 600 ms of new audio that has all the present tones, in Hz, and none of the
// absent ones.
func (r Recording) AwaitTones(t testing.TB, present, absent []int) {
	t.Helper()
	start := len(r().Samples)
	var last []float64
	done := false
	defer func() {
		if !done {
			t.Logf("last amplitudes of %v and %v Hz: %.0f", present, absent, last)
		}
	}()
	must.WaitFor(t, fmt.Sprintf("audio with %v Hz and without %v Hz", present, absent), func() bool {
		a := r()
		span := a.Rate * 6 / 10
		if a.Rate == 0 || len(a.Samples)-start < span {
			return false
		}
		a.Samples = a.Samples[len(a.Samples)-span:]
		last, done = nil, true
		for i, hertz := range slices.Concat(present, absent) {
			amplitude := toneAmplitude(a, hertz)
			last = append(last, amplitude)
			done = done && (i < len(present) && amplitude > audible || i >= len(present) && amplitude < inaudible)
		}
		return done
	})
}

var embeddedPrompts = sync.OnceValues(func() (*prompt.Library, error) { return prompt.Load("") })

// AwaitPrompt waits until the audio contains an embedded prompt. The call must use G.711, which
// preserves the waveform.
func (r Recording) AwaitPrompt(t testing.TB, language string, name prompt.Name) {
	t.Helper()
	library, err := embeddedPrompts()
	must.Succeed(t, err)
	excerpts := loudestExcerpts(library.Samples(language, name, 8000))
	searched := 0
	must.WaitFor(t, fmt.Sprintf("the prompt %s/%s", language, name), func() bool {
		for heard := r().Samples; searched+excerptSamples <= len(heard); searched++ {
			for _, excerpt := range excerpts {
				if correlate(excerpt, heard[searched:]) > 0.95 {
					return true
				}
			}
		}
		return false
	})
}

const excerptSamples = 640

// loudestExcerpts returns the loudest 80 ms of each third of a prompt. One of them is enough to
// recognize it, since the synthesizers never repeat a waveform in another sentence.
func loudestExcerpts(samples []int16) (excerpts [][]int16) {
	for third := range slices.Chunk(samples[:len(samples)/3*3], len(samples)/3) {
		var loudest []int16
		for at := 0; at+excerptSamples <= len(third); at += 80 {
			if e := third[at : at+excerptSamples]; dot(e, e) > dot(loudest, loudest) {
				loudest = e
			}
		}
		excerpts = append(excerpts, loudest)
	}
	return excerpts
}

// correlate returns the normalized correlation of a with the start of b, or 0 if it is negative.
func correlate(a, b []int16) float64 {
	product := dot(a, b)
	if product <= 0 {
		return 0
	}
	b = b[:len(a)]
	return product / math.Sqrt(dot(a, a)*dot(b, b))
}

func dot(a, b []int16) float64 {
	var sum int64
	for i, sample := range a {
		sum += int64(sample) * int64(b[i])
	}
	return float64(sum)
}

// fillTone writes a tone at a quarter of full scale, from the sample with the given index on.
func fillTone(frame []int16, hertz, rate, index int) {
	for i := range frame {
		frame[i] = int16(8192 * math.Sin(2*math.Pi*float64(hertz)*float64(index+i)/float64(rate)))
	}
}
