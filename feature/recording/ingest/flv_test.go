package ingest

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

func TestRestartedTimestampsStayContinuousAndInSync(t *testing.T) {
	var tracks [2]flvTrack
	now := time.Now()
	for _, from := range []time.Duration{0, 0, 5 * time.Second, 41 * time.Second, time.Hour} {
		for at := from; at < from+31*time.Second; at += 20 * time.Millisecond {
			now = now.Add(20 * time.Millisecond)
			var rebased [2]time.Duration
			for i := range tracks {
				config, tag, before := flvTag{isConfig: true}, flvTag{dts: at + time.Duration(i)*7*time.Millisecond}, tracks[i].last
				tracks[i].rebaseTag(&config, &tracks[1-i], now)
				tracks[i].rebaseTag(&tag, &tracks[1-i], now)
				if rebased[i] = tag.dts; tag.dts < before || tag.dts > before+21*time.Millisecond || config.dts != before {
					t.Fatalf("track %d goes from %v to %v, with a header at %v", i, before, tag.dts, config.dts)
				}
			}
			if rebased[1]-rebased[0] != 7*time.Millisecond {
				t.Fatalf("the tracks are at %v", rebased)
			}
		}
	}
}

func TestPauseOfOneTrackIsNoRestart(t *testing.T) {
	for name, elapsed := range map[string]time.Duration{"in real time": 6 * time.Second, "in a burst": 0} {
		var audio, video flvTrack
		now := time.Now()
		audio.rebaseTag(&flvTag{}, &video, now)
		for at := time.Duration(0); at <= 6*time.Second; at += 100 * time.Millisecond {
			video.rebaseTag(&flvTag{dts: at}, &audio, now)
		}
		if tag := (flvTag{dts: 6 * time.Second}); audio.rebaseTag(&tag, &video, now.Add(elapsed)) || tag.dts != 6*time.Second {
			t.Errorf("%s: the audio resumes at %v", name, tag.dts)
		}
	}
}

func TestAudioIsPacedAfterAGap(t *testing.T) {
	const frame, gapStart, gapEnd, end = 20 * time.Millisecond, time.Second, 6 * time.Second, 15 * time.Second
	for name, tt := range map[string]struct {
		arrival   func(at time.Duration) time.Duration // of the audio from gapStart on
		isMissing bool                                 // the encoder sends nothing for the gap
		onTimeAt  time.Duration
	}{
		"the encoder skips ahead":  {func(at time.Duration) time.Duration { return max(at, gapEnd) }, true, gapEnd},
		"the connection stalls":    {func(at time.Duration) time.Duration { return max(at, gapEnd) }, false, 11 * time.Second},
		"the encoder remains late": {func(at time.Duration) time.Duration { return at + gapEnd - gapStart }, false, end},
	} {
		synctest.Test(t, func(t *testing.T) {
			var audio, video flvTrack
			var next time.Duration
			start := time.Now()
			isSent := func(at time.Duration) bool { return !tt.isMissing || at < gapStart || at >= gapEnd }
			read := func() ([]byte, time.Duration, error) {
				at, tag := next, flvTag{dts: next}
				if next += frame; at == end {
					return nil, 0, io.EOF
				} else if at >= gapStart {
					time.Sleep(tt.arrival(at) - time.Since(start))
				}
				if !isSent(at) { // the transcoder fills the gap when the next tag arrives
					tag.dts = gapEnd
				}
				audio.rebaseTag(&tag, &video, time.Now())
				return nil, at, nil
			}
			sent, perPeriod := map[time.Duration]time.Duration{}, map[time.Duration]int{}
			err := audio.playFrames(t.Context(), read, start.Add(playoutDelay), flvTag{kind: audioTag}, func(_ []byte, at time.Duration) error {
				sent[at] = time.Since(start)
				perPeriod[sent[at].Truncate(100*time.Millisecond)]++
				return nil
			})
			if !errors.Is(err, io.EOF) {
				t.Fatal(err)
			}
			for period, frames := range perPeriod {
				if frames > 15 {
					t.Errorf("%s: %d frames in the 100 ms from %v", name, frames, period)
				}
			}
			for at := time.Duration(0); at < end; at += frame {
				if when, ok := sent[at]; isSent(at) && !ok || at >= tt.onTimeAt && when != at+playoutDelay {
					t.Fatalf("%s: the frame of %v: sent %t, at %v", name, at, ok, when)
				}
			}
		})
	}
}
