package retention

import (
	"log/slog"
	"strings"
	"testing"
	"time"
)

const day = 24 * time.Hour

var epoch = time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)

// runProcess starts a process, advances its clock hourly, and returns the State that it leaves.
func runProcess(state State, start time.Time, duration time.Duration) State {
	clock := NewClock(start, nil)
	for at := time.Duration(0); at <= duration; at += time.Hour {
		state = clock.Advance(state, start.Add(at))
	}
	return state
}

func TestRestarts(t *testing.T) {
	type run struct{ start, duration time.Duration }
	for name, c := range map[string]struct {
		runs []run // after a first run that ends at epoch
		want time.Duration
	}{
		"short shutdown":                {[]run{{time.Hour, day}}, day + time.Hour},
		"wrong clock for a weekend":     {[]run{{400 * day, 2 * day}}, 2 * day},
		"crash loop with a wrong clock": {[]run{{400 * day, 0}, {400 * day, 0}, {401 * day, 0}, {402 * day, 0}, {404 * day, 0}}, 0},
		"corrected":                     {[]run{{400 * day, time.Hour}, {2 * time.Hour, time.Hour}}, 3 * time.Hour},
		"wrong twice":                   {[]run{{400 * day, 2 * day}, {2 * day, 0}, {402 * day, 2 * day}}, 4 * day},
		"long shutdown":                 {[]run{{400 * day, Probation}}, 400*day + Probation},
		"probation across restarts":     {[]run{{30 * day, 2 * day}, {32 * day, day}}, 33 * day},
		"wrong clock during probation":  {[]run{{30 * day, 2 * day}, {400 * day, day}}, 33 * day},
		"clock behind":                  {[]run{{-400 * day, 0}}, -400 * day},
	} {
		state := runProcess(State{}, epoch, 0)
		for _, r := range c.runs {
			state = runProcess(state, epoch.Add(r.start), r.duration)
		}
		if got := state.Time.Sub(epoch); got != c.want {
			t.Errorf("%s: retention time advanced by %v, want %v", name, got, c.want)
		}
	}
}

func TestWrongNodeIsNeverBelieved(t *testing.T) {
	state := runProcess(State{}, epoch, 0)
	right, wrong := NewClock(epoch, nil), NewClock(epoch.Add(400*day), nil)
	for at := time.Duration(0); at < 10*day; at += time.Hour {
		state = right.Advance(state, epoch.Add(at))
		if state = wrong.Advance(state, epoch.Add(400*day+at)); !state.Time.Equal(epoch.Add(at)) {
			t.Fatalf("after %v, the node with the wrong clock deletes by %v", at, state.Time)
		}
	}
}

func TestLimitReplacesMissingState(t *testing.T) {
	clock := NewClock(epoch.Add(400*day), nil)
	clock.Limit(epoch)
	if state := clock.Advance(State{}, epoch.Add(400*day)); !state.Time.Equal(epoch) {
		t.Errorf("retention time is %v, want %v", state.Time, epoch)
	}
}

func TestJumpIsLoggedWithAReadableDelay(t *testing.T) {
	var log strings.Builder
	now := time.Now()
	NewClock(now, slog.New(slog.NewJSONHandler(&log, nil))).Advance(State{Time: now.AddDate(0, 0, -7).Round(0)}, now)
	if !strings.Contains(log.String(), `"delay":"72h0m0s"`) {
		t.Error(log.String())
	}
}
