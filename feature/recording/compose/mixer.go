package compose

import (
	"encoding/binary"
	"math"
)

const (
	speechLevel    = 100   // mean amplitude below which nobody speaks: -50 dBFS
	levelSmoothing = 0.08  // per tick: a time constant of half a second
	speakerLead    = 1.5   // how much louder than the speaker the next one must be
	gainRecovery   = 0.005 // per tick
)

// mixer sums the audio of one tick at a time and detects the active speaker.
type mixer struct {
	sum     [tickSamples * channels]int32
	levels  map[string]float64 // smoothed mean amplitude of each participant's microphone
	gain    float64
	speaker string
}

func newMixer() *mixer { return &mixer{levels: map[string]float64{}, gain: 1} }

// add mixes in at most one tick of samples. participant is empty unless they are from a microphone.
func (m *mixer) add(samples []int16, participant string) {
	var total float64
	for i, s := range samples {
		m.sum[i] += int32(s)
		total += math.Abs(float64(s))
	}
	if participant != "" {
		m.levels[participant] += levelSmoothing * total / float64(len(m.sum))
	}
}

// finishTick returns the mix as s16le. It lowers the gain instead of clipping.
func (m *mixer) finishTick() []byte {
	var peak int32
	for _, s := range m.sum {
		peak = max(peak, s, -s)
	}
	m.gain = min(1, m.gain+gainRecovery, math.MaxInt16/float64(max(peak, 1)))
	out := make([]byte, 0, 2*len(m.sum))
	for _, s := range m.sum {
		out = binary.LittleEndian.AppendUint16(out, uint16(int16(float64(s)*m.gain)))
	}
	clear(m.sum[:])
	m.selectSpeaker()
	return out
}

func (m *mixer) selectSpeaker() {
	loudest := max(speechLevel, m.levels[m.speaker]*speakerLead)
	for participant, level := range m.levels {
		if level > loudest {
			m.speaker, loudest = participant, level
		}
		if m.levels[participant] *= 1 - levelSmoothing; level < 1 {
			delete(m.levels, participant)
		}
	}
}
