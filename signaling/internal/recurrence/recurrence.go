// Package recurrence expands the rule of a scheduled meeting into its occurrences. It agrees with a
// calendar that expands the equivalent RRULE (RFC 5545 §3.3.10).
package recurrence

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	localLayout = "2006-01-02T15:04"
	day         = 24 * time.Hour

	// A series lies within these years, which bounds the work of expanding it. One without an end
	// is stored as if it ended with the last.
	firstYear, lastYear = 2000, 2099
)

// ErrEmpty is the error of Expand for a series without an occurrence.
var ErrEmpty = errors.New("field repeatUntil: the series ends before its first occurrence")

// Series is a meeting's occurrences.
type Series struct {
	Zone *time.Location
	// FirstLocal is the wall-clock time of the first occurrence, in the fields of a UTC time. It
	// differs from First in Zone if a clock change skips that time.
	FirstLocal time.Time
	Rule       string // the value of RRULE; empty for a single meeting
	IsEndless  bool

	lastLocal time.Time
	matches   func(first, date time.Time) bool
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
	wire.RepeatMonthly: {"FREQ=MONTHLY", func(first, date time.Time) bool {
		return date.Day() == first.Day() || date.Day() < first.Day() && date.Add(day).Day() == 1
	}},
}

// monthEnds has, by the day of the first occurrence, the rule parts that select the last day of a shorter
// month; for the first two, see ical.MissesFebruary. Without them, a calendar skips that month.
var monthEnds = map[int]string{29: ";BYMONTHDAY=29", 30: ";BYMONTHDAY=30", 31: ";BYMONTHDAY=-1"}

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
		return Series{Zone: zone, FirstLocal: first, lastLocal: first}, nil
	}
	rule, ok := rules[q.Repeat]
	if !ok {
		return Series{}, errors.New("field repeat: unknown rule")
	}
	s := Series{Zone: zone, Rule: rule.text, IsEndless: q.RepeatUntil == "", matches: rule.matches}
	if q.Repeat == wire.RepeatMonthly {
		s.Rule += monthEnds[first.Day()]
	}
	until, err := time.Parse(time.DateOnly, cmp.Or(q.RepeatUntil, fmt.Sprint(lastYear, "-12-31")))
	if err != nil || until.Year() > lastYear {
		return Series{}, errors.New("field repeatUntil: want a date such as 2027-06-30, or none")
	}
	if first.Year() < firstYear || first.Year() > lastYear {
		return Series{}, fmt.Errorf("field start: a series begins in %d to %d", firstYear, lastYear)
	}
	s.FirstLocal = first
	for !rule.matches(first, s.FirstLocal) {
		s.FirstLocal = s.FirstLocal.Add(day)
	}
	s.lastLocal = until.Add(first.Sub(first.Truncate(day)))
	for s.lastLocal.After(first) && !rule.matches(first, s.lastLocal) {
		s.lastLocal = s.lastLocal.Add(-day)
	}
	if s.lastLocal.Before(s.FirstLocal) {
		return Series{}, ErrEmpty
	}
	if !s.IsEndless {
		count := 0
		for range s.listLocal(s.FirstLocal) {
			count++
		}
		s.Rule += fmt.Sprint(";COUNT=", count)
	}
	return s, nil
}

// listLocal returns the wall-clock times of the occurrences from about a time on.
func (s Series) listLocal(from time.Time) iter.Seq[time.Time] {
	return func(yield func(time.Time) bool) {
		skipped := max(0, from.Sub(s.FirstLocal).Truncate(day))
		for local := s.FirstLocal.Add(skipped); !local.After(s.lastLocal); local = local.Add(day) {
			if (s.matches == nil || s.matches(s.FirstLocal, local)) && !yield(local) {
				return
			}
		}
	}
}

// First returns the start of the first occurrence.
func (s Series) First() time.Time { return ical.ResolveLocal(s.FirstLocal, s.Zone) }

// Last returns the start of the last occurrence.
func (s Series) Last() time.Time { return ical.ResolveLocal(s.lastLocal, s.Zone) }

// Next returns the start of the first occurrence that has not ended, or else of the last one.
func (s Series) Next(now time.Time, length time.Duration) time.Time {
	for local := range s.listLocal(now.Add(-length - day)) { // no offset from UTC exceeds a day
		if start := ical.ResolveLocal(local, s.Zone); start.Add(length).After(now) {
			return start
		}
	}
	return s.Last()
}
