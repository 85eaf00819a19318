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
	return append([][2]string{
		{"DTSTART;TZID=" + r.Zone.String(), r.FirstLocal.Format(localLayout)},
		{"DURATION", fmt.Sprintf("PT%dM", e.End.Sub(e.Start)/time.Minute)},
	}, describeRule(e)...)
}

// describeZone returns the VTIMEZONE (RFC 5545 §3.6.5) that a recurring event refers to, with one
// observance for each offset in effect during the series. For a series without an end, two recurring
// observances describe the zone's yearly rule. A zone that has none is described for listedYears.
func describeZone(e Event) [][2]string {
	r := e.Recurrence
	if r.Rule == "" {
		return nil
	}
	const margin = 48 * time.Hour
	start, end := e.Start.Add(-margin).In(r.Zone), r.Last.Add(e.End.Sub(e.Start)+margin)
	horizon := time.Date(max(e.Start.Year(), e.Stamp.Year())+listedYears, 1, 1, 0, 0, 0, 0, time.UTC)
	var observances []observance
	if end.After(horizon) {
		observances = listEndlessObservances(start, horizon)
	} else {
		observances = listObservances(start, end)
	}
	lines := append([][2]string{{"BEGIN", "VTIMEZONE"}, {"TZID", r.Zone.String()}}, newObservance(start, start).describe()...)
	for _, o := range observances {
		lines = append(lines, o.describe()...)
	}
	return append(lines, [2]string{"END", "VTIMEZONE"})
}

// observance is a change of a zone's offset.
type observance struct {
	onset          time.Time // in the offset before the change
	kind, from, to string
	rule           string // the value of RRULE, if it repeats
}

// newObservance returns the change, at onset, from the offset in effect at before.
func newObservance(before, onset time.Time) observance {
	o := observance{onset: onset.In(time.FixedZone(before.Zone())), kind: "STANDARD", from: formatOffset(before), to: formatOffset(onset)}
	if onset.IsDST() {
		o.kind = "DAYLIGHT"
	}
	return o
}

// listObservances returns each change in the zone of at, from then until end.
func listObservances(at, end time.Time) (observances []observance) {
	for at.Before(end) {
		_, next := at.ZoneBounds()
		if next.IsZero() {
			break
		}
		if !next.After(at) { // ZoneBounds can report the last day of a leap year as its own end
			next = at.Add(24 * time.Hour)
		}
		if next.Before(end) && formatOffset(next) != formatOffset(at) {
			observances = append(observances, newObservance(at, next))
		}
		at = next
	}
	return observances
}

func (o observance) describe() [][2]string {
	lines := [][2]string{{"BEGIN", o.kind}, {"DTSTART", o.onset.Format(localLayout)}}
	if o.rule != "" {
		lines = append(lines, [2]string{"RRULE", o.rule})
	}
	return append(lines, [][2]string{{"TZOFFSETFROM", o.from}, {"TZOFFSETTO", o.to}, {"END", o.kind}}...)
}

func formatOffset(t time.Time) string { return t.Format("-0700") }
