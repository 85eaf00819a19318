package ical

import (
	"strings"
	"testing"
	"time"
)

func TestRecurringEvent(t *testing.T) {
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	// The series crosses the end of a leap year that lies beyond the zone's table of transitions.
	start := time.Date(2040, 10, 1, 9, 0, 0, 0, zone)
	text := string(Append(nil, Event{Start: start, End: start.Add(45 * time.Minute), Recurrence: Recurrence{
		Rule: "FREQ=MONTHLY;COUNT=7", Zone: zone, FirstLocal: time.Date(2040, 10, 1, 9, 0, 0, 0, time.UTC), Last: start.AddDate(0, 6, 0),
	}}))
	for _, want := range []string{
		"BEGIN:VTIMEZONE TZID:Europe/Berlin " +
			"BEGIN:DAYLIGHT DTSTART:20400929T090000 TZOFFSETFROM:+0200 TZOFFSETTO:+0200 END:DAYLIGHT " +
			"BEGIN:STANDARD DTSTART:20401028T030000 TZOFFSETFROM:+0200 TZOFFSETTO:+0100 END:STANDARD " +
			"BEGIN:DAYLIGHT DTSTART:20410331T020000 TZOFFSETFROM:+0100 TZOFFSETTO:+0200 END:DAYLIGHT END:VTIMEZONE BEGIN:VEVENT",
		"DTSTART;TZID=Europe/Berlin:20401001T090000 DURATION:PT45M RRULE:FREQ=MONTHLY;COUNT=7",
	} {
		if !strings.Contains(text, strings.ReplaceAll(want, " ", "\r\n")) {
			t.Errorf("missing %q in\n%s", want, text)
		}
	}
}
