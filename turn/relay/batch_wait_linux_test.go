package relay

import (
	"testing"
	"time"
)

// A shard polls under a sustained load only, and not because of the bursts of a light one.
func TestPace(t *testing.T) {
	p, now := pace{threshold: 8}, time.Unix(1, 0)
	for _, c := range []struct {
		name     string
		every    time.Duration
		messages int
		polls    bool
	}{
		{"frames of 100 packets", 33 * time.Millisecond, 100, false},
		{"just below the threshold", time.Millisecond, 7, false},
		{"at the threshold", time.Millisecond, 8, true},
		{"slightly less", time.Millisecond, 7, true},
		{"light again", time.Millisecond, 5, false},
	} {
		for elapsed := time.Duration(0); elapsed < time.Second; elapsed += c.every {
			now = now.Add(c.every)
			p.came += c.messages
			if got := p.gathers(now); got != c.polls && elapsed > 2*loadWindow {
				t.Fatalf("%s: polling is %t after %v", c.name, got, elapsed)
			}
		}
	}
}

// SetHeavyLoad changes the load from which the engines of a test poll.
func SetHeavyLoad(t *testing.T, messages int) {
	old := heavyLoad
	heavyLoad = messages
	t.Cleanup(func() { heavyLoad = old })
}
