package gateway

import (
	"math/rand/v2"
	"sync/atomic"

	"github.com/sotto-edge/sotto/feature/sip/dtmf"
)

// line is the state of a call's audio between the RTP leg and the meeting.
type line struct {
	toneKeys   chan byte
	sendsTones atomic.Bool // a key has arrived as tones
	secret     atomic.Bool // the caller is entering a PIN, so the meeting hears nothing

	// Used only on the media clock.
	receiver *dtmf.Receiver
	noise    float32
}

// ProcessFrame implements rtpleg.Processor.
func (c *call) ProcessFrame(in, out []int16) {
	b, l, personal := c.bridge.Load(), &c.line, c.pair.personal.Load()
	// Removing tones delays the audio, so in a conversation it is limited to the lines that have them.
	if b == nil && !personal || l.sendsTones.Load() || c.party.forcesTones() || !c.media.HasTelephoneEvents() {
		l.extractKeys(in, (*dtmf.Receiver).FilterFrame)
	} else if b != nil {
		// A peer may negotiate events and send tones. Its first key reveals that, before the digits of a PIN.
		l.extractKeys(in, (*dtmf.Receiver).DetectKey)
	} else {
		l.receiver = nil
	}
	if l.secret.Load() {
		clear(in)
	}
	if b != nil {
		b.ProcessFrame(in, out)
	} else if personal {
		c.pair.exchangeFrame(in, out)
	} else {
		l.fillComfortNoise(out)
	}
	c.player.Mix(out)
}

func (p *party) forcesTones() bool { return p.trunk != nil && p.trunk.DTMF == "inband" }

func (l *line) extractKeys(frame []int16, findKey func(*dtmf.Receiver, []int16) byte) {
	if l.receiver == nil {
		l.receiver = new(dtmf.Receiver)
	}
	if key := findKey(l.receiver, frame); key != 0 {
		l.sendsTones.Store(true)
		select {
		case l.toneKeys <- key:
		default:
		}
	}
}

// fillComfortNoise writes low-pass noise at -66 dBov, like that of a meeting's mix.
func (l *line) fillComfortNoise(frame []int16) {
	random, level := rand.Uint32(), l.noise
	for i := range frame {
		random = 1664525*random + 1013904223 // a linear congruential generator is much faster than rand
		level = 0.7*level + float32(int32(random))*(20.0/(1<<31))
		frame[i] = int16(level)
	}
	l.noise = level
}
