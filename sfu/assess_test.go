package sfu

import (
	"math"
	"testing"

	"github.com/sotto-edge/sotto/sfu/forward"
)

// Of fifty packets of sound a second, one in 25 is lost all the time. Browsers say so every five seconds, and each look in between finds
// the same.
func TestSteadyLossOfSound(t *testing.T) {
	const perSecond, reportEvery, look = 50, 5, 2
	at := func(second int) forward.LegHealth {
		reported := second / reportEvery * reportEvery * perSecond
		return forward.LegHealth{Due: true, Packets: uint32(second * perSecond), Lost: int32(reported / 25), Fraction: 256 / 25}
	}
	for second := reportEvery; second < 30; second += look {
		last, now := at(second), at(second+look)
		s, ok := sampleReceived(Audio, &last, &now)
		if !ok || math.Abs(s.Loss-0.04) > 0.005 {
			t.Errorf("after %d s: a loss of %.3f, %t", second, s.Loss, ok)
		}
	}
}

func TestAudioScoreWithDTX(t *testing.T) {
	for _, c := range []struct {
		name           string
		sent, received uint64
		good           bool
	}{
		{"silence", 5, 5, true},
		{"one packet lost in silence", 10, 9, true},
		{"half of the packets lost in silence", 10, 5, false},
		{"a tenth of the speech lost", 100, 90, false},
	} {
		up, _ := sampleSent(Microphone, &forward.TrackHealth{}, &forward.TrackHealth{Expected: c.sent, Received: c.received})
		leg := forward.LegHealth{Due: true, Packets: uint32(c.sent), Fraction: uint8(256 * (c.sent - c.received) / c.sent)}
		down, _ := sampleReceived(Audio, &forward.LegHealth{Due: true}, &leg)
		if up.Score() >= 4 != c.good || down.Score() >= 4 != c.good {
			t.Errorf("%s: the uplink scores %.1f and the downlink %.1f", c.name, up.Score(), down.Score())
		}
	}
}
