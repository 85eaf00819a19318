package capacity

import (
	"strings"
	"testing"
)

func TestLimitIsBlamedOnTheRightSide(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*step)
		want   limit
	}{
		"full quality":           {func(*step) {}, ""},
		"late without harm":      {func(s *step) { s.GeneratorLate = 0.5 }, ""},
		"audio loss":             {func(s *step) { s.Audio = 0.98 }, limitQuality},
		"lower layers":           {func(s *step) { s.Video = 0.7 }, limitQuality},
		"delay":                  {func(s *step) { s.DelayP99 = 0.2 }, limitQuality},
		"shedding":               {func(s *step) { s.Video, s.ReducesVideo = 0.7, true }, limitReduced},
		"load not reached":       {func(s *step) { s.GeneratorLoad = 0.9 }, limitGenerator},
		"loss at the generator":  {func(s *step) { s.Audio, s.GeneratorDrops = 0.9, 100 }, limitGenerator},
		"loss with a late pacer": {func(s *step) { s.Video, s.GeneratorLate = 0.7, 0.5 }, limitGenerator},
	} {
		s, r := step{Audio: 1, Video: 1, DelayP99: 0.01, GeneratorLoad: 1}, result{Participants: 10}
		c.change(&s)
		if r.Limit, r.Reason = s.findLimit(0.15); r.Limit != c.want || strings.Contains(r.Text(), "at least 10") != (c.want == limitGenerator) {
			t.Errorf("%s: got %q, want %q:\n%s", name, r.Limit, c.want, r.Text())
		}
	}
}

func TestResourceIsNamed(t *testing.T) {
	for _, c := range []struct {
		limit   limit
		last    step
		want    string
		perCore bool
	}{
		{limitRefused, step{Resource: "uplink", ResourceUsed: 0.83}, "The server's uplink ran out", false},
		{limitReduced, step{Resource: "CPU", ResourceUsed: 0.5, ReducesVideo: true}, "The server's CPU ran out", true},
		{limitQuality, step{Resource: "CPU", ResourceUsed: 0.2}, "had CPU time and uplink to spare", true},
		{limitGenerator, step{Resource: "CPU", ResourceUsed: 0.7}, "The load generator was the limit", true},
	} {
		r := result{Participants: 10, Cores: 3, Limit: c.limit, Steps: []step{c.last}}
		r.Resource = r.findResource()
		r.PerCore = r.divideByCores()
		if text := r.Text(); !strings.Contains(text, c.want) || strings.Contains(text, "Participants per core") != c.perCore {
			t.Errorf("want %q:\n%s", c.want, text)
		}
	}
}
