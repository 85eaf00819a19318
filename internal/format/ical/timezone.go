package ical

import (
	"fmt"
	"time"
)

// Recurrence repeats an Event at the same wall-clock time.
type Recurrence struct {
	Rule       string // the value of RRULE; empty if the event does not repeat
	Zone       *time.Location
	FirstLocal time.Time // the wall-clock time of the first occurrence, in the fields of a UTC time
	Last       time.Time // the start of the last occurrence
}

const localLayout = "20060102T150405"

// describeTimes returns the properties that say when an event occurs.
func describeTimes(e Event) [][2]string {
	r := e.Recurrence
	if r.Rule == "" {
		return [][2]string{{"DTSTART", utc(e.Start)}, {"DTEND", utc(e.End)}}
	}
	return [][2]string{
		{"DTSTART;TZID=" + r.Zone.String(), r.FirstLocal.Format(localLayout)},
		{"DURATION", fmt.Sprintf("PT%dM", e.End.Sub(e.Start)/time.Minute)},
		{"RRULE", r.Rule},
	}
}

// describeZone returns the VTIMEZONE (RFC 5545 §3.6.5) that a recurring event refers to, with one
// observance for each offset in effect during the series.
func describeZone(e Event) [][2]string {
	r := e.Recurrence
	if r.Rule == "" {
		return nil
	}
	const margin = 48 * time.Hour
	const zoneYears = 10 // for a series without an end
	at, end := e.Start.Add(-margin).In(r.Zone), r.Last.Add(e.End.Sub(e.Start)+margin)
	if horizon := time.Date(max(e.Start.Year(), e.Stamp.Year())+zoneYears, 1, 1, 0, 0, 0, 0, time.UTC); end.After(horizon) {
		end = horizon
	}
	lines := append([][2]string{{"BEGIN", "VTIMEZONE"}, {"TZID", r.Zone.String()}}, describeObservance(at, at)...)
	for at.Before(end) {
		_, next := at.ZoneBounds()
		if next.IsZero() {
			break
		}
		if !next.After(at) { // ZoneBounds can report the last day of a leap year as its own end
			next = at.Add(24 * time.Hour)
		}
		if next.Before(end) && formatOffset(next) != formatOffset(at) {
			lines = append(lines, describeObservance(at, next)...)
		}
		at = next
	}
	return append(lines, [2]string{"END", "VTIMEZONE"})
}

// describeObservance describes the change, at onset, from the offset in effect at before.
func describeObservance(before, onset time.Time) [][2]string {
	kind := "STANDARD"
	if onset.IsDST() {
		kind = "DAYLIGHT"
	}
	return [][2]string{
		{"BEGIN", kind},
		{"DTSTART", onset.In(time.FixedZone(before.Zone())).Format(localLayout)},
		{"TZOFFSETFROM", formatOffset(before)},
		{"TZOFFSETTO", formatOffset(onset)},
		{"END", kind},
	}
}

func formatOffset(t time.Time) string { return t.Format("-0700") }
