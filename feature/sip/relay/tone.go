package relay

import (
	"math"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const toneAmplitude = 2500

// Tone is an endless signal. It is not safe for concurrent use.
type Tone struct {
	sample func(seconds float64) float64
	frames int
}

// NewRingback returns the ringback tone for a language.
func NewRingback(language string) *Tone {
	return &Tone{sample: func(seconds float64) float64 { return SampleRingback(seconds, language == "ja") }}
}

// NewHoldTone returns a chime that repeats every four seconds.
func NewHoldTone() *Tone { return &Tone{sample: sampleChime} }

// Fill replaces a frame by the next 20 ms of the tone.
func (t *Tone) Fill(frame []int16) {
	for i := range frame {
		seconds := (float64(t.frames) + float64(i)/float64(len(frame))) / float64(codec.FramesPerSecond)
		frame[i] = int16(toneAmplitude * t.sample(seconds))
	}
	t.frames++
}

// SampleRingback returns the ringback tone of North America or Japan at a time.
func SampleRingback(seconds float64, japanese bool) float64 {
	sine := func(hertz float64) float64 { return math.Sin(2 * math.Pi * hertz * seconds) }
	switch {
	case japanese && math.Mod(seconds, 3) < 1:
		return sine(400) * (1 + 0.85*sine(16))
	case !japanese && math.Mod(seconds, 6) < 2:
		return sine(440) + sine(480)
	}
	return 0
}

// sampleChime plays C5, E5, G5 and E5 for half a second each, and then pauses.
func sampleChime(seconds float64) float64 {
	notes := [...]float64{523.25, 659.26, 783.99, 659.26}
	note, elapsed := math.Modf(2 * math.Mod(seconds, 4))
	if int(note) >= len(notes) {
		return 0
	}
	return 2 * min(50*elapsed, 1-elapsed) * math.Sin(2*math.Pi*notes[int(note)]*seconds)
}
