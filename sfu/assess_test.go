package sfu

import (
	"math"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/sfu/forward"
	"github.com/sotto-edge/sotto/sfu/quality"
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

// On a slow link the delay is a sawtooth, because the viewer skips to a key frame every few seconds.
func TestStaleScreenStaysPoor(t *testing.T) {
	for _, c := range []struct {
		name   string
		delays []int64 // in tenths of a second
		want   string  // P is an interval with the grade poor
	}{
		{"two layers at 450 kbit/s", []int64{5, 12, 19, 23, 31, 7, 27, 34, 1, 21, 33, 16, 28, 26, 29, 0, 18}, "....PPPPPPPPPPPPP"},
		{"one layer at 600 kbit/s", []int64{33, 13, 29, 7, 24, 1, 19, 35, 16, 31, 11, 27, 6, 23, 2, 20}, "PPPPPPPPPPPPPPPP"},
		{"a link that recovers", []int64{33, 40, 35, 2, 0, 0, 0}, "PPPPP.."},
		{"a screen that is never stale", []int64{12, 25, 29, 14, 22}, "....."},
	} {
		r, got := received{last: forward.LegHealth{Due: true}}, ""
		for _, delay := range c.delays {
			r.scoreInterval(Video, &forward.LegHealth{Due: true, Packets: r.last.Packets + 80, ScreenDelay: time.Duration(delay) * time.Second / 10})
			if r.meter.Grade() == quality.Poor {
				got += "P"
			} else {
				got += "."
			}
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
