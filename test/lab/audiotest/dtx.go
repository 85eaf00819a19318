package audiotest

import (
	"math/rand/v2"
	"testing"

	"github.com/thesyncim/gopus"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// The timing of EncodeDTX, in frames of 20 ms.
const (
	// DTXPeriod is the distance between the starts of two talkspurts, and the start of the first.
	DTXPeriod = 200
	// DTXTalkspurt is the length of a talkspurt.
	DTXTalkspurt = 30

	dtxHangover = 10
	dtxRefresh  = 21
)

// EncodeDTX returns an Opus packet, or nil, for each 20 ms of a stream with two talkspurts of a 440 Hz
// Tone over noise at about -48 dBov. It pauses as browsers do: 200 ms after a talkspurt comes a packet
// without audio, and then every 420 ms one of noise and another without audio.
func EncodeDTX(t testing.TB) [][]byte {
	t.Helper()
	const sampleRate, frameSamples = 16000, 320
	encoder := must.Get(gopus.NewEncoder(gopus.EncoderConfig{SampleRate: sampleRate, Channels: 1, Application: gopus.ApplicationVoIP}))(t)
	must.Succeed(t, encoder.SetFrameSize(frameSamples), encoder.SetBitrate(24000), encoder.SetComplexity(1), encoder.SetSignal(gopus.SignalVoice))
	random, packets, silentFrames := rand.New(rand.NewPCG(1, 2)), make([][]byte, 3*DTXPeriod), 0
	for i := range packets {
		pcm := make([]int16, frameSamples)
		if silentFrames++; i >= DTXPeriod && i%DTXPeriod < DTXTalkspurt {
			pcm, silentFrames = Tone(440, sampleRate, i*frameSamples, frameSamples), 0
		}
		for j := range pcm {
			pcm[j] += int16(130 * random.NormFloat64())
		}
		packet := make([]byte, 400)
		n := must.Get(encoder.EncodeInt16(pcm, packet))(t)
		switch phase := (silentFrames - dtxHangover) % dtxRefresh; {
		case phase <= 0:
			packets[i] = packet[:n]
		case phase == 1:
			packets[i] = []byte{packet[0] &^ 3}
		}
	}
	return packets
}

// FindTalkspurts returns the times in seconds at which mono audio becomes about as loud as Tone.
func FindTalkspurts(pcm []int16, sampleRate int) (starts []float64) {
	last := -sampleRate
	for i, sample := range pcm {
		if sample > 3000 {
			if i-last > sampleRate/10 {
				starts = append(starts, float64(i)/float64(sampleRate))
			}
			last = i
		}
	}
	return starts
}
