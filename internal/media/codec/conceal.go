package codec

import "math"

// Times of packet loss concealment, in milliseconds.
const (
	minPitchMs    = 5
	maxPitchMs    = 15
	correlationMs = 20
	// Concealed audio keeps its level for fullGainMs and has faded out after silentMs.
	fullGainMs = 10
	silentMs   = 60
	// recoveryMs is the cross-fade from concealed to received audio.
	recoveryMs = 4
)

// concealer replaces lost audio by repeating the last pitch period, in the manner of ITU-T G.711
// Appendix I but without its added delay.
type concealer struct {
	samplesPerMs int
	history      []int16 // the last received audio
	pitch        int     // in samples
	concealed    int     // samples since the last received audio
}

func newConcealer(sampleRate int) *concealer {
	perMs := sampleRate / 1000
	return &concealer{samplesPerMs: perMs, history: make([]int16, (correlationMs+maxPitchMs)*perMs)}
}

// record notes received audio. After a loss it fades that audio in, in place.
func (c *concealer) record(pcm []int16) {
	if c.concealed > 0 {
		n := min(len(pcm), recoveryMs*c.samplesPerMs)
		for i := range n {
			pcm[i] = int16((int(c.synthesize(c.concealed+i))*(n-i) + int(pcm[i])*i) / n)
		}
		c.concealed = 0
	}
	n := min(len(pcm), len(c.history))
	kept := copy(c.history, c.history[n:])
	copy(c.history[kept:], pcm[len(pcm)-n:])
}

func (c *concealer) conceal(pcm []int16) {
	if c.concealed == 0 {
		c.pitch = c.findPitch()
	}
	for i := range pcm {
		pcm[i] = c.synthesize(c.concealed + i)
	}
	c.concealed += len(pcm)
}

// synthesize returns the sample at an offset from the start of the loss.
func (c *concealer) synthesize(offset int) int16 {
	remaining := silentMs*c.samplesPerMs - offset
	if remaining <= 0 {
		return 0
	}
	start, phase := len(c.history)-c.pitch, offset%c.pitch
	sample := int(c.history[start+phase])
	if ramp := c.pitch / 4; phase < ramp { // spreads the step between the end and the start of the period
		sample += (int(c.history[len(c.history)-1]) - int(c.history[start-1])) * (ramp - phase) / ramp
	}
	fade := (silentMs - fullGainMs) * c.samplesPerMs
	return saturate(int32(sample * min(remaining, fade) / fade))
}

func (c *concealer) findPitch() int {
	start := maxPitchMs * c.samplesPerMs
	best, bestScore := start, 0.0
	for lag := minPitchMs * c.samplesPerMs; lag <= start; lag++ {
		if score := Correlate(c.history[start:], c.history[start-lag:]); score > bestScore {
			best, bestScore = lag, score
		}
	}
	return best
}

// Correlate returns the projection of reference onto the start of candidate, which must be at least
// as long. Among several candidates, the one whose waveform is most similar scores highest.
func Correlate(reference, candidate []int16) float64 {
	var product, energy int64
	for i, sample := range candidate[:len(reference)] {
		product += int64(reference[i]) * int64(sample)
		energy += int64(sample) * int64(sample)
	}
	return float64(product) / math.Sqrt(float64(energy+1))
}
