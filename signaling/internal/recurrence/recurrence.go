// Package recurrence expands the rule of a scheduled meeting into its occurrences. It agrees with a
// calendar that expands the equivalent RRULE (RFC 5545 §3.3.10).
package recurrence

import (
	"errors"
	"fmt"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	localLayout = "2006-01-02T15:04"
	day         = 24 * time.Hour

	// MaxDays limits the length of a series.
	MaxDays = 400
)

// Series is a meeting's occurrences.
type Series struct {
	Zone *time.Location
	// FirstLocal is the wall-clock time of the first occurrence, in the fields of a UTC time. It
	// differs from Starts[0] in Zone if a clock change skips that time.
	FirstLocal time.Time
	Starts     []time.Time // ascending, never empty
	Rule       string      // the value of RRULE; empty for a single meeting
}

var rules = map[wire.Recurrence]struct {
	text    string
	matches func(first, date time.Time) bool
}{
	wire.RepeatDaily: {"FREQ=DAILY", func(_, _ time.Time) bool { return true }},
	wire.RepeatWeekdays: {"FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR", func(_, date time.Time) bool {
		return date.Weekday() != time.Saturday && date.Weekday() != time.Sunday
	}},
	wire.RepeatWeekly:   {"FREQ=WEEKLY", func(first, date time.Time) bool { return date.Sub(first)%(7*day) == 0 }},
	wire.RepeatBiweekly: {"FREQ=WEEKLY;INTERVAL=2", func(first, date time.Time) bool { return date.Sub(first)%(14*day) == 0 }},
	wire.RepeatMonthly:  {"FREQ=MONTHLY", func(first, date time.Time) bool { return date.Day() == first.Day() }},
}

// Expand validates the time fields of a request and returns its occurrences. Errors name the field.
func Expand(q wire.ScheduleRequest) (Series, error) {
	zone, err := ical.LoadZone(q.TimeZone)
	if err != nil {
		return Series{}, errors.New("field timeZone: want an IANA time zone such as Europe/Berlin")
	}
	first, err := time.Parse(localLayout, q.Start)
	if err != nil {
		return Series{}, errors.New("field start: want a local time such as 2027-03-01T09:30")
	}
	if q.Repeat == "" {
		if q.RepeatUntil != "" {
			return Series{}, errors.New("field repeatUntil requires field repeat")
		}
		return Series{Zone: zone, FirstLocal: first, Starts: []time.Time{ical.ResolveLocal(first, zone)}}, nil
	}
	rule, ok := rules[q.Repeat]
	if !ok {
		return Series{}, errors.New("field repeat: unknown rule")
	}
	until, err := time.Parse(time.DateOnly, q.RepeatUntil)
	if err != nil {
		return Series{}, errors.New("field repeatUntil: want a date such as 2027-06-30")
	}
	if until.Sub(first) > MaxDays*day {
		return Series{}, fmt.Errorf("field repeatUntil: a series lasts at most %d days", MaxDays)
	}
	s := Series{Zone: zone}
	for local := first; local.Before(until.Add(day)); local = local.Add(day) {
		if !rule.matches(first, local) {
			continue
		}
		if len(s.Starts) == 0 {
			s.FirstLocal = local
		}
		s.Starts = append(s.Starts, ical.ResolveLocal(local, zone))
	}
	if len(s.Starts) == 0 {
		return Series{}, errors.New("field repeatUntil: the series ends before its first occurrence")
	}
	s.Rule = fmt.Sprintf("%s;COUNT=%d", rule.text, len(s.Starts))
	return s, nil
}

// Last returns the start of the last occurrence.
func (s Series) Last() time.Time { return s.Starts[len(s.Starts)-1] }

// Next returns the start of the first occurrence that has not ended, or else of the last one.
func (s Series) Next(now time.Time, length time.Duration) time.Time {
	for _, start := range s.Starts {
		if start.Add(length).After(now) {
			return start
		}
	}
	return s.Last()
}
