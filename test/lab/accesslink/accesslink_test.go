package accesslink

import (
	"math"
	"testing"
)

// Each link is offered 2 Mbit/s for 100 s.
func TestProfiles(t *testing.T) {
	for name, c := range map[string]struct {
		profile            Profile
		delivered, longest float64
	}{
		"delay":      {Profile{Delay: 20}, 1, 20},
		"loss":       {Profile{Loss: 0.1}, 0.9, 0},
		"loss runs":  {Profile{Loss: 0.2, LossRun: 4}, 0.8, 0},
		"bottleneck": {Profile{Rates: []float64{1000}, Buffer: 25_000}, 0.5, 200},
		"two rates":  {Profile{Rates: []float64{500, 1500}, Step: 1000, Buffer: 25_000}, 0.5, 400},
		"policer":    {Profile{Police: 500, Bucket: 30_000}, 0.25, 0},
		"stalls":     {Profile{Stall: 250, StallPeriod: 5000}, 1, 250},
	} {
		var l Link
		l.SetProfile(c.profile, 0)
		var delivered, longest float64
		for now := 0.0; now < 100_000; now += 4 {
			if at, ok := l.Admit(1000, now); ok {
				delivered, longest = delivered+1.0/25_000, max(longest, at-now)
			}
		}
		if math.Abs(delivered-c.delivered) > 0.02 || math.Abs(longest-c.longest) > 8 {
			t.Errorf("%s: delivered %.2f, longest delay %.0f ms", name, delivered, longest)
		}
	}
}
