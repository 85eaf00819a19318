// Package retention implements the clock by which stored data expires, so that a wrong system clock
// deletes nothing.
//
// Create a [Clock] when the process starts. Before each deletion, pass the stored [State] to
// [Clock.Advance], store the result, and compare with its Time. For data in a database,
// store.RetentionClock does all of that. The guarantees:
//   - retention time is never later than the system clock;
//   - it follows a jump ahead of up to [Tolerance] at once;
//   - it follows a larger jump only after processes have run with the new time for [Probation], and
//     meanwhile advances by their running time.
//
// A long shutdown looks like a jump, so it delays deletions too. Decisions about access, such as the
// expiry of a token, must use the system clock.
package retention

import (
	"log/slog"
	"time"
)

const (
	// Tolerance is the largest jump ahead that is accepted at once.
	Tolerance = 12 * time.Hour
	// Probation is the running time after which a larger jump is accepted. It covers a weekend.
	Probation = 72 * time.Hour
)

// State is what a Clock keeps between runs. The zero value means that nothing was stored.
type State struct {
	Time    time.Time     `json:"time"`             // the retention time
	Jump    time.Time     `json:"jump,omitzero"`    // the system time after a jump on probation
	Elapsed time.Duration `json:"elapsed,omitzero"` // running time since Jump
}

// Clock computes the retention time in one process. Several processes may share a State. A Clock is
// not safe for concurrent use.
type Clock struct {
	log     *slog.Logger
	readAt  time.Time // the previous reading of the system clock
	own     State     // the previous result
	ceiling time.Time
}

// NewClock returns a Clock for a process that starts at the given time. The log may be nil.
func NewClock(start time.Time, log *slog.Logger) *Clock {
	if log == nil {
		log = slog.New(slog.DiscardHandler)
	}
	return &Clock{log: log, readAt: start}
}

// Limit supplies other evidence of when the previous run ended, such as its last record. It takes
// effect in the first Advance.
func (c *Clock) Limit(lastRun time.Time) { c.ceiling = lastRun }

// Advance returns the State that replaces stored. Running time is measured by the monotonic reading
// of now, so pass the result of time.Now unchanged.
func (c *Clock) Advance(stored State, now time.Time) State {
	elapsed := max(now.Sub(c.readAt), 0)
	previous := c.own
	if previous.Time.IsZero() {
		if previous = stored; stored.Time.IsZero() {
			previous.Time = c.readAt.Round(0)
		}
		if !c.ceiling.IsZero() && c.ceiling.Before(previous.Time) {
			previous.Time, stored.Time = c.ceiling, c.ceiling
		}
	}
	// Processes that share the State run concurrently: their running times do not add up.
	next := stored
	if advanced := previous.Time.Add(elapsed); advanced.After(next.Time) {
		next.Time = advanced
	}
	if stored.Jump.Equal(previous.Jump) {
		next.Elapsed = max(stored.Elapsed, previous.Elapsed+elapsed)
	}
	next = next.follow(now.Round(0))

	switch was, is := !c.own.Jump.IsZero(), !next.Jump.IsZero(); {
	case is && !was:
		c.log.Warn("the system clock is far ahead of the last run; deletion of expired data is delayed",
			"last_run", next.Time.UTC().Format(time.RFC3339), "delay", (Probation - next.Elapsed).Round(time.Minute).String(),
			"remedy", "correct the clock if it is wrong; after a long shutdown or a restore, do nothing")
	case was && !is:
		c.log.Info("expired data is deleted by the system clock again")
	}
	c.readAt, c.own = now, next
	return next
}

// follow moves the State towards the system time.
func (s State) follow(now time.Time) State {
	// Microseconds are the precision of the databases, and Jump must equal its stored copy.
	now = now.Truncate(time.Microsecond)
	confirmed := !s.Jump.IsZero() && !now.Before(s.Jump)
	if confirmed && s.Elapsed >= Probation {
		s, confirmed = State{Time: s.Jump.Add(s.Elapsed)}, false
	}
	switch {
	case now.Sub(s.Time) <= Tolerance:
		return State{Time: now}
	case confirmed:
		return s
	}
	return State{Time: s.Time, Jump: now}
}
