package dtmf

import (
	"math"
	"math/cmplx"
	"slices"
)

const (
	analysisRate = 8000
	blockSamples = analysisRate / 100 // 10 ms
	// A key of 40 ms fills three blocks wherever it starts, and a pause of 40 ms empties three.
	keyBlocks, pauseBlocks = 3, 3

	// minPower is the mean square of a tone at -36 dBm0.
	minPower = 65000
	// minBlockPower allows for the beat of two such tones within a block.
	minBlockPower = 1.5 * minPower
	// A key's tones have these shares of the power: in each block at their nominal frequencies, and
	// over keyBlocks at their measured ones. The latter rejects speech, and keys that are too short.
	minBlockShare, minKeyShare = 0.55, 0.9
	maxDeviation               = 0.025
	// The limits of the column's power relative to the row's: -10 and +7 dB.
	minTwist, maxTwist = 0.1, 5
)

// coefficients are those of Goertzel's algorithm for the frequencies.
var coefficients = func() (c [8]float32) {
	for i, hertz := range frequencies {
		c[i] = float32(2 * math.Cos(2*math.Pi*hertz/analysisRate))
	}
	return c
}()

// Receiver finds keys in one audio stream. The zero value is ready for use.
//
// It has two stages. Eight Goertzel filters name a candidate for each block that is loud enough. Only
// if three blocks agree does it measure the frequencies and the purity of the tones.
type Receiver struct {
	window  [keyBlocks * blockSamples]float32   // the last blocks, at analysisRate
	delayed [keyBlocks * 2 * blockSamples]int16 // the same blocks as they will be output

	candidate, pressed tonePair
	agreeing           int  // consecutive blocks with the candidate
	missing            int  // consecutive blocks without the pressed key
	isDelaying         bool // delayed may hold audio
}

// tonePair holds indices of frequencies. The zero value is no key.
type tonePair struct{ row, column int }

func (p tonePair) findKey() byte { return keypad[4*p.row+p.column-4] }

// FilterFrame takes 20 ms of audio at 8 or 16 kHz, and returns the key that has just been pressed, or 0.
// It replaces the frame by the audio of 30 ms earlier, in which keys are silent from their first
// sample on. It does not allocate.
func (r *Receiver) FilterFrame(frame []int16) (key byte) {
	r.isDelaying = true
	size := len(frame) / 2
	delayed := r.delayed[:keyBlocks*size]
	for _, block := range [2][]int16{frame[:size], frame[size:]} {
		if r.analyzeBlock(block) {
			key = r.pressed.findKey()
		}
		if r.pressed != (tonePair{}) {
			clear(delayed)
			clear(block)
			continue
		}
		var oldest [2 * blockSamples]int16
		copy(oldest[:], delayed[:size])
		copy(delayed[copy(delayed, delayed[size:]):], block)
		copy(block, oldest[:])
	}
	return key
}

// DetectKey is FilterFrame without the filter: it leaves the frame as it is.
func (r *Receiver) DetectKey(frame []int16) (key byte) {
	if r.isDelaying {
		clear(r.delayed[:])
		r.isDelaying = false
	}
	for block := range slices.Chunk(frame, len(frame)/2) {
		if r.analyzeBlock(block) {
			key = r.pressed.findKey()
		}
	}
	return key
}

// analyzeBlock reports whether the block confirms a new key.
func (r *Receiver) analyzeBlock(block []int16) bool {
	newest := r.window[copy(r.window[:], r.window[blockSamples:]):]
	step := len(block) / blockSamples
	for i := range newest {
		newest[i] = (float32(block[i*step]) + float32(block[i*step+step-1])) / 2
	}
	found := findCandidate(newest)
	if r.agreeing++; found != r.candidate {
		r.candidate, r.agreeing = found, 1
	}
	if found == r.pressed {
		r.missing = 0
		return false
	}
	if r.missing++; r.missing >= pauseBlocks {
		r.pressed = tonePair{}
	}
	if found == (tonePair{}) || r.agreeing < keyBlocks || !verifyKey(r.window[:], found) {
		return false
	}
	r.pressed, r.missing = found, 0
	return true
}

// findCandidate returns the strongest row and column, if they have most of the block's power.
func findCandidate(block []float32) tonePair {
	total := measurePower(block)
	if total < minBlockPower {
		return tonePair{}
	}
	row, rowPower := findStrongest(block, [4]float32(coefficients[:4]))
	if rowPower < total/20 {
		return tonePair{}
	}
	column, columnPower := findStrongest(block, [4]float32(coefficients[4:]))
	if columnPower < total/40 || rowPower+columnPower < minBlockShare*total {
		return tonePair{}
	}
	return tonePair{row, 4 + column}
}

// findStrongest runs four Goertzel filters side by side, with their states in registers.
func findStrongest(block []float32, k [4]float32) (index int, power float64) {
	var a1, a2, b1, b2, c1, c2, d1, d2 float32
	for _, x := range block {
		a1, a2 = x-a2+k[0]*a1, a1
		b1, b2 = x-b2+k[1]*b1, b1
		c1, c2 = x-c2+k[2]*c1, c1
		d1, d2 = x-d2+k[3]*d1, d1
	}
	for i, s := range [4][2]float32{{a1, a2}, {b1, b2}, {c1, c2}, {d1, d2}} {
		if p := float64(s[0]*s[0]+s[1]*s[1]-k[i]*s[0]*s[1]) * 2 / (blockSamples * blockSamples); p > power {
			index, power = i, p
		}
	}
	return index, power
}

// measurePower returns the mean square without a DC offset.
func measurePower(samples []float32) float64 {
	var sum, squares float32
	for _, x := range samples {
		sum += x
		squares += x * x
	}
	n := float32(len(samples))
	return float64((squares - sum*sum/n) / n)
}

func verifyKey(window []float32, key tonePair) bool {
	row, column := measureTone(window, frequencies[key.row]), measureTone(window, frequencies[key.column])
	return min(row, column) >= minPower && column >= minTwist*row && column <= maxTwist*row &&
		row+column >= minKeyShare*measurePower(window)
}

// measureTone returns the power of the tone near a nominal frequency, or 0 if it deviates too much.
// The deviation is the rate at which the tone's phase drifts from block to block.
func measureTone(window []float32, nominalHz float64) float64 {
	b := demodulateBlocks(window, nominalHz)
	drift := (cmplx.Phase(b[1]*cmplx.Conj(b[0])) + cmplx.Phase(b[2]*cmplx.Conj(b[1]))) / 2
	deviationHz := drift / (2 * math.Pi) * analysisRate / blockSamples
	if math.Abs(deviationHz) > maxDeviation*nominalHz {
		return 0
	}
	b = demodulateBlocks(window, nominalHz+deviationHz)
	mean := cmplx.Abs(b[0]+b[1]+b[2]) / float64(len(window))
	return 2 * mean * mean
}

// demodulateBlocks returns each block's Fourier coefficient at a frequency, with a common time origin.
func demodulateBlocks(window []float32, hertz float64) (blocks [keyBlocks]complex128) {
	phasor, step := complex(1, 0), cmplx.Rect(1, -2*math.Pi*hertz/analysisRate)
	for i, x := range window {
		blocks[i/blockSamples] += complex(float64(x), 0) * phasor
		phasor *= step
	}
	return blocks
}
