// Package audiotest generates and measures PCM audio for tests.
package audiotest

import (
	"bytes"
	"encoding/binary"
	"math"
	"os/exec"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Tone returns n samples of a sine wave at -15 dBov, starting at the sample index first.
func Tone(hz float64, sampleRate, first, n int) []int16 {
	pcm := make([]int16, n)
	for i := range pcm {
		pcm[i] = int16(8192 * math.Sin(2*math.Pi*hz*float64(first+i)/float64(sampleRate)))
	}
	return pcm
}

// MeasureTone returns the amplitude of a frequency in pcm, relative to that of Tone.
func MeasureTone(pcm []int16, hz float64, sampleRate int) float64 {
	var re, im float64
	for i, sample := range pcm {
		sin, cos := math.Sincos(2 * math.Pi * hz * float64(i) / float64(sampleRate))
		re += float64(sample) * cos
		im += float64(sample) * sin
	}
	return 2 * math.Hypot(re, im) / float64(max(1, len(pcm))) / 8192
}

// MeasureSNR returns the ratio in dB between want and its difference from got.
func MeasureSNR(want, got []int16) float64 {
	var signal, noise float64
	for i := range min(len(want), len(got)) {
		difference := float64(want[i]) - float64(got[i])
		signal += float64(want[i]) * float64(want[i])
		noise += difference * difference
	}
	return 10 * math.Log10(signal/(noise+1))
}

// Marshal returns pcm in the format s16le.
func Marshal(pcm []int16) []byte {
	data, _ := binary.Append(nil, binary.LittleEndian, pcm) // it fails only for other types
	return data
}

// Unmarshal is the inverse of Marshal.
func Unmarshal(data []byte) []int16 {
	pcm := make([]int16, len(data)/2)
	_, _ = binary.Decode(data, binary.LittleEndian, pcm) // the length fits
	return pcm
}

// NewFFmpeg returns an ffmpeg command that ends with the test. It skips the test without ffmpeg.
func NewFFmpeg(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ffmpeg")
	cmd := exec.CommandContext(t.Context(), "ffmpeg", append([]string{"-nostdin", "-v", "error"}, args...)...)
	cmd.Stderr = t.Output()
	return cmd
}

// RunFFmpeg runs ffmpeg with the given standard input and returns its standard output.
func RunFFmpeg(t testing.TB, input []byte, args ...string) []byte {
	t.Helper()
	cmd := NewFFmpeg(t, args...)
	cmd.Stdin = bytes.NewReader(input)
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("ffmpeg %q: %v", args, err)
	}
	return output
}
