// Package dtmf detects, removes and generates the tones of a telephone keypad (ITU-T Q.23).
//
// Give each call a [Receiver]. It accepts a key of 40 ms whose frequencies are within 1.5 % and whose
// twist is between -8 and +4 dB. It rejects a key of 23 ms and a deviation of 3.5 %, takes 40 ms
// for a pause, and bridges an interruption of 10 ms (ITU-T Q.24, annex A).
package dtmf

import (
	"math"
	"strings"
	"time"
)

// keypad lists the keys row by row.
const keypad = "123A456B789C*0#D"

// frequencies are those of the four rows and the four columns, in Hz.
var frequencies = [8]float64{697, 770, 852, 941, 1209, 1336, 1477, 1633}

// Generate returns the tones of a key at -10 and -8 dBm0, or nil for an unknown key.
func Generate(key byte, duration time.Duration, sampleRate int) []int16 {
	index := strings.IndexByte(keypad, key)
	if index < 0 {
		return nil
	}
	samples := make([]int16, duration*time.Duration(sampleRate)/time.Second)
	for i := range samples {
		angle := 2 * math.Pi * float64(i) / float64(sampleRate)
		samples[i] = int16(7200*math.Sin(frequencies[index/4]*angle) + 9050*math.Sin(frequencies[4+index%4]*angle))
	}
	return samples
}
