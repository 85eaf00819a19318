// Package speech turns the Opus audio of a speaker into text.
//
// A [Track] decodes packets and cuts the audio into segments of speech. A [Recognizer] transcribes a
// segment through the OpenAI-compatible transcription API.
package speech

import (
	"slices"
	"time"
)

// SampleRate is that of all PCM here, in Hz. It is the native rate of Whisper.
const SampleRate = 16000

// The segmenter counts in windows of 20 ms.
const (
	windowSamples = SampleRate / 50

	leadWindows       = 15  // kept before the onset, for weak consonants
	pauseWindows      = 25  // end a segment
	shortPauseWindows = 10  // end a segment of at least longWindows
	longWindows       = 200 // 4 s
	maxWindows        = 400 // 8 s
	cutSearchWindows  = 100 // a segment of maxWindows is cut at the quietest of its last ones
	minVoicedWindows  = 6   // fewer are a click
	floorWindows      = 150 // the noise floor is the minimum of so many

	minPower   = 60 * 60 // -55 dBFS
	noiseRatio = 4       // 6 dB above the noise floor
	// unknownPower marks a window of a gap or of DTX, which says nothing about the noise floor.
	unknownPower = -1
)

// Segment is speech between two pauses.
type Segment struct {
	PCM []int16
	// Age is the time from the onset of the speech to the newest sample of the track.
	Age time.Duration
}

// MeasureDuration returns the duration of a number of samples.
func MeasureDuration(samples int) time.Duration {
	return time.Duration(samples) * time.Second / SampleRate
}

// segmenter detects voice activity by power above the noise floor.
type segmenter struct {
	emit func(Segment)

	pcm    []int16   // the lead and the open segment; the last window may be incomplete
	powers []float64 // of each complete window in pcm
	open   bool
	lead   int // windows before the onset
	pause  int // unvoiced windows at the end

	// recent starts at zero, because the SFU may start to forward a speaker in the middle of a word.
	recent   [floorWindows]float64
	received int
}

// addSamples takes audio. Unless it is to be measured, it counts as a pause.
func (s *segmenter) addSamples(pcm []int16, measure bool) {
	s.pcm = append(s.pcm, pcm...)
	for len(s.pcm) >= (len(s.powers)+1)*windowSamples {
		power := float64(unknownPower)
		if measure {
			power = measurePower(s.pcm[len(s.powers)*windowSamples:][:windowSamples])
			s.recent[s.received%floorWindows] = power
			s.received++
		}
		s.addWindow(power)
	}
}

func (s *segmenter) addWindow(power float64) {
	if s.pause++; isVoiced(power, slices.Min(s.recent[:])) {
		if s.pause = 0; !s.open {
			s.open, s.lead = true, len(s.powers)
		}
	}
	s.powers = append(s.powers, power)
	switch n := len(s.powers); {
	case !s.open:
		s.discardWindows(max(0, n-leadWindows))
	case s.pause >= pauseWindows, s.pause >= shortPauseWindows && n >= longWindows:
		s.flush()
	case n >= maxWindows:
		tail := s.powers[n-cutSearchWindows:]
		s.emitWindows(n - cutSearchWindows + slices.Index(tail, slices.Min(tail)))
	}
}

// flush ends the open segment.
func (s *segmenter) flush() {
	if s.open {
		s.emitWindows(len(s.powers))
	}
	s.open = false
}

// emitWindows drops clicks and steady noise, for which Whisper invents text.
func (s *segmenter) emitWindows(n int) {
	powers := slices.DeleteFunc(slices.Clone(s.powers[:n]), func(power float64) bool { return power == unknownPower })
	if slices.Sort(powers); len(powers) > minVoicedWindows && isVoiced(powers[len(powers)-minVoicedWindows], powers[len(powers)/8]) {
		s.emit(Segment{PCM: slices.Clone(s.pcm[:n*windowSamples]), Age: MeasureDuration(len(s.pcm) - s.lead*windowSamples)})
	}
	s.discardWindows(n)
}

func (s *segmenter) discardWindows(n int) {
	s.pcm, s.powers, s.lead = slices.Delete(s.pcm, 0, n*windowSamples), slices.Delete(s.powers, 0, n), 0
}

func isVoiced(power, floor float64) bool { return power > max(minPower, floor*noiseRatio) }

// measurePower returns the variance, which ignores a DC offset.
func measurePower(pcm []int16) float64 {
	var sum, squares float64
	for _, sample := range pcm {
		sum += float64(sample)
		squares += float64(sample) * float64(sample)
	}
	n := float64(len(pcm))
	return max(0, squares/n-sum*sum/n/n)
}
