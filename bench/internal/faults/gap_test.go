package faults

import (
	"testing"
	"time"
)

func TestFindGap(t *testing.T) {
	for name, c := range map[string]struct {
		arrivals []time.Duration
		from, to time.Duration
	}{
		"spans the fault":            {[]time.Duration{-25, -5, 70, 90}, -5, 70},
		"ended before the window":    {[]time.Duration{-500, -10, 20, 45, 70, 95}, -10, 20},
		"starts after the window":    {[]time.Duration{-10, 50, 100, 900}, -10, 50},
		"ends after the window":      {[]time.Duration{-10, 20, 60, 300}, 60, 300},
		"the track never resumes":    {[]time.Duration{-30, -10}, -10, 100},
		"the track never has frames": {nil, 0, 100},
	} {
		if got := findGap(c.arrivals, 0, 100); got.from != c.from || got.to != c.to {
			t.Errorf("%s: gap from %d to %d, want from %d to %d", name, got.from, got.to, c.from, c.to)
		}
	}
}
