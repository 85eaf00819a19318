package calls

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

// A speaker sends a continuous vowel, which is much louder at the start of each markerInterval. A
// listener times the onset of that marker.
const (
	markerInterval = time.Second
	markerFrames   = 5
	loopFrames     = int(markerInterval / codec.FrameDuration)
	frameSamples   = codec.Narrowband / codec.FramesPerSecond
	sampleDuration = time.Second / codec.Narrowband

	speechLevel     = 26 // in -dBov, the nominal level of telephone speech
	speechAmplitude = 4200
	markerAmplitude = 28000
	markerThreshold = 10000
	silentThreshold = 1500

	// stallFrames is how far a stream may lag behind the clock before the lag counts as loss.
	stallFrames = 10
)

// encodeSpeech returns the payloads of one markerInterval.
func encodeSpeech(c codec.Codec) ([][]byte, error) {
	encoder, err := codec.NewEncoder(c, codec.Narrowband)
	if err != nil {
		return nil, err
	}
	random, phase := rand.New(rand.NewPCG(1, 1)), 0.0
	payloads, pcm := make([][]byte, loopFrames), make([]int16, frameSamples)
	for frame := range payloads {
		amplitude := float64(speechAmplitude)
		if frame < markerFrames {
			amplitude = markerAmplitude
		}
		for i := range pcm {
			pitch := 200 + 40*math.Sin(2*math.Pi*float64(frame*frameSamples+i)/codec.Narrowband)
			phase += 2 * math.Pi * pitch / codec.Narrowband
			pcm[i] = int16(amplitude * (0.3*math.Cos(phase) + 0.4*math.Cos(3*phase) + 0.2*math.Cos(7*phase) + 0.1*(2*random.Float64()-1)))
		}
		if payloads[frame], err = encoder.Encode(nil, pcm); err != nil {
			return nil, err
		}
	}
	return payloads, nil
}

// encodeNoise returns the PCMU payloads of ten seconds of white noise at a level in -dBov.
func encodeNoise(level int) ([][]byte, error) {
	encoder, err := codec.NewEncoder(codec.PCMU, codec.Narrowband)
	if err != nil {
		return nil, err
	}
	random, rms := rand.New(rand.NewPCG(2, 2)), 32768*math.Pow(10, -float64(level)/20)
	payloads, pcm := make([][]byte, 10*codec.FramesPerSecond), make([]int16, frameSamples)
	for frame := range payloads {
		for i := range pcm {
			pcm[i] = int16(rms * random.NormFloat64())
		}
		if payloads[frame], err = encoder.Encode(nil, pcm); err != nil {
			return nil, err
		}
	}
	return payloads, nil
}

// reception evaluates the PCMU stream that a telephone receives during the measurement.
type reception struct {
	packets, silent int64
	first, last     uint32 // RTP timestamps
	sinceLoud       int    // frames since the last one above markerThreshold
}

// addPacket counts a packet, and returns the offset in it at which a marker begins, if one does.
func (r *reception) addPacket(timestamp uint32, payload []byte) (offset time.Duration, isMarker bool) {
	if r.packets++; r.packets == 1 {
		r.first = timestamp
	}
	r.last = timestamp
	r.sinceLoud++
	peak := 0
	for i, b := range payload {
		sample := int(codec.DecodePCMU(b))
		if peak = max(peak, sample, -sample); peak > markerThreshold {
			offset, isMarker, r.sinceLoud = time.Duration(i)*sampleDuration, r.sinceLoud > markerFrames, 0
			break
		}
	}
	if peak < silentThreshold {
		r.silent++
	}
	return offset, isMarker
}

// countFrames returns the number of frames that were due in the elapsed time, and how many of them
// were missing or, for a listener, silent.
func (r *reception) countFrames(elapsed time.Duration, isListener bool) (due, lost int64) {
	due = int64(elapsed/codec.FrameDuration) - stallFrames
	if r.packets > 0 {
		due = max(due, r.packets, int64(r.last-r.first)/int64(frameSamples)+1)
	}
	if lost = due - r.packets; isListener {
		lost += r.silent
	}
	return due, lost
}
