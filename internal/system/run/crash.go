package run

import "time"

const (
	// StableAfter is how long a process must run for its exit to begin a new series of crashes.
	StableAfter = 30 * time.Second
	// crashLoopAfter is the number of crashes in a series that make a crash loop.
	crashLoopAfter = 3
	// recoveredAfter is how long a ready process must have run for a crash loop to be over.
	recoveredAfter = 5 * time.Second
)

// Crashes is a series of exits of a process, each soon after its start.
type Crashes struct {
	Count int    `json:"count"`
	Cause string `json:"cause"` // of the last one
}

// Add returns the series after another exit.
func (c Crashes) Add(cause string, uptime time.Duration) Crashes {
	if uptime >= StableAfter {
		c.Count = 0
	}
	return Crashes{Count: c.Count + 1, Cause: cause}
}

// InCrashLoop reports whether the process keeps exiting and has not recovered since.
func (s ChildState) InCrashLoop(now time.Time) bool {
	uptime := now.Sub(s.Since)
	recovered := s.Why == nil && uptime >= recoveredAfter || s.PID != 0 && uptime >= StableAfter
	return s.Crashes.Count >= crashLoopAfter && !recovered
}
