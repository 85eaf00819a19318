package codec

import "math"

// SilentLevel is the level of digital silence.
const SilentLevel = 127

// MeasureLevel returns the level of pcm in -dBov, from 0 (loudest) to SilentLevel (RFC 6464 §3). A
// DC offset does not count.
func MeasureLevel(pcm []int16) uint8 {
	var sum, squares int64
	for _, sample := range pcm {
		sum += int64(sample)
		squares += int64(sample) * int64(sample)
	}
	n := int64(len(pcm))
	variance := squares*n - sum*sum
	if variance <= 0 {
		return SilentLevel
	}
	return uint8(min(SilentLevel, math.Round(-10*math.Log10(float64(variance)/float64(n*n)/(32768*32768)))))
}
