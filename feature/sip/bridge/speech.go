package bridge

import "slices"

// Powers are mean squares of samples.
const (
	fullScalePower = 32768 * 32768
	// A frame from certainPower (-30 dBov) on is speech even if it is steady, as music or a tone is.
	// One below faintPower (-55 dBov) never is, as in the SFU's speaker ranking.
	certainPower = fullScalePower * 1e-3
	faintPower   = fullScalePower * 3.2e-6

	// In between, a frame is speech if it exceeds the noise floor by fullBandMargin (9 dB), or in the
	// high band by highBandMargin (4 dB). Low-frequency noise varies more from frame to frame, and the
	// high band has the fricatives with which many words start.
	fullBandMargin = 8
	highBandMargin = 2.5

	// The noise floor is the minimum over floorBlocks blocks: 1.5 to 2 s, in which speech has a pause.
	floorBlocks      = 4
	floorBlockFrames = 25
	// Lost packets must not lower the floor, or the noise after them would count as speech. pauseFrames
	// outlasts the fade of their concealment, and digital silence counts only after dropoutFrames.
	pauseFrames   = 4
	dropoutFrames = 25
)

// activity describes a caller's frame.
type activity struct {
	isSpeech bool
	loudness float32 // power of the caller's recent speech
}

// speechDetector tells speech from steady line noise. It decides on each frame without a delay, so
// the frame in which a word rises from the noise is already speech.
type speechDetector struct {
	frames     int
	silent     int // consecutive frames of digital silence
	full, high noiseFloor
	loudness   float32
}

func (d *speechDetector) classifyFrame(pcm []int16) activity {
	full, high := measureBands(pcm)
	if d.silent++; full >= 1 {
		d.silent = 0
	} else if d.silent <= dropoutFrames {
		return activity{}
	}
	fullFloor, highFloor := d.full.addFrame(full, d.frames), d.high.addFrame(high, d.frames)
	d.frames++
	isSpeech := full >= certainPower || full >= faintPower && (full > fullBandMargin*fullFloor || high > highBandMargin*highFloor)
	const attack, release = 0.25, 0.04
	if full > d.loudness {
		d.loudness += attack * (full - d.loudness)
	} else {
		d.loudness += release * (max(full, 1) - d.loudness)
	}
	return activity{isSpeech, d.loudness}
}

// measureBands returns the power of a frame without its DC offset, and that of its first difference.
func measureBands(pcm []int16) (full, high float32) {
	var sum, squares, differences int64
	previous := int64(pcm[0])
	for _, s := range pcm {
		sample := int64(s)
		sum += sample
		squares += sample * sample
		differences += (sample - previous) * (sample - previous)
		previous = sample
	}
	n := int64(len(pcm))
	return float32(squares*n-sum*sum) / float32(n*n), float32(differences) / float32(n)
}

// noiseFloor tracks the lowest power that a band has kept for pauseFrames.
type noiseFloor struct {
	recent [pauseFrames]float32 // a ring
	minima [floorBlocks]float32 // a ring
}

// addFrame takes the power of the frame with the given index, and returns the floor.
func (f *noiseFloor) addFrame(power float32, index int) float32 {
	f.recent[index%pauseFrames] = power
	power = slices.Max(f.recent[:])
	block := index / floorBlockFrames
	if minimum := &f.minima[block%floorBlocks]; index%floorBlockFrames == 0 || power < *minimum {
		*minimum = power
	}
	return slices.Min(f.minima[:min(block+1, floorBlocks)])
}
