package ingest

import (
	"testing"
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
