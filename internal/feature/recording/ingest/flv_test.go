package ingest

import (
	"testing"
	"time"
)

func TestRestartedTimestampsStayContinuousAndInSync(t *testing.T) {
	var tracks [2]flvTrack
	for _, from := range []time.Duration{0, 0, 5 * time.Second} {
		for at := from; at < from+31*time.Second; at += 20 * time.Millisecond {
			var rebased [2]time.Duration
			for i := range tracks {
				config, tag, before := flvTag{isConfig: true}, flvTag{dts: at + time.Duration(i)*7*time.Millisecond}, tracks[i].last
				tracks[i].rebaseTag(&config, &tracks[1-i])
				tracks[i].rebaseTag(&tag, &tracks[1-i])
				if rebased[i] = tag.dts; tag.dts < before || tag.dts > before+20*time.Millisecond || config.dts != before {
					t.Fatalf("track %d goes from %v to %v, with a header at %v", i, before, tag.dts, config.dts)
				}
			}
			if rebased[1]-rebased[0] != 7*time.Millisecond {
				t.Fatalf("the tracks are at %v", rebased)
			}
		}
	}
}
