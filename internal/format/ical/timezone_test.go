package ical

import (
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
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

func TestEndlessSeriesFollowsTheRuleOfItsZone(t *testing.T) {
	for name, want := range map[string]string{
		"Europe/Berlin":       "BYMONTH=10;BYDAY=-1SU",
		"America/New_York":    "BYMONTH=3;BYDAY=2SU", // another rule until 2006
		"Australia/Lord_Howe": "BYMONTH=4;BYDAY=1SU",
		"Asia/Jerusalem":      "BYMONTH=3;BYMONTHDAY=23,24,25,26,27,28,29;BYDAY=FR",
		"Africa/Cairo":        "BYYEARDAY=-67,-66,-65,-64,-63,-62,-61;BYDAY=FR",
		"America/Santiago":    "BYMONTH=9;BYMONTHDAY=2,3,4,5,6,7,8;BYDAY=SU",
		"America/Sao_Paulo":   "", // no changes since 2019
		"Asia/Tokyo":          "",
		"Africa/Casablanca":   "", // follows the lunar calendar
	} {
		location := must.Get(time.LoadLocation(name))(t)
		for _, firstYear := range []int{2005, 2027} {
			start, end := time.Date(firstYear, 1, 4, 9, 0, 0, 0, location), time.Date(2099, 12, 28, 0, 0, 0, 0, time.UTC)
			text := Append(nil, Event{
				Start: start, End: start.Add(time.Hour), Stamp: time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC),
				Recurrence: Recurrence{Rule: "FREQ=WEEKLY", Zone: location, Last: end},
			})
			unfolded, wantRules := strings.ReplaceAll(string(text), "\r\n ", ""), 2
			if want == "" {
				wantRules, end = 0, time.Date(2037, 1, 1, 0, 0, 0, 0, time.UTC)
			}
			if strings.Count(unfolded, "RRULE:FREQ=YEARLY") != wantRules || !strings.Contains(unfolded, want+"\r\n") {
				t.Errorf("%s from %d: want %d rules and %q in\n%s", name, firstYear, wantRules, want, text)
			}
			reader := timeReader{from: start, to: end, budget: maxSteps}
			described := must.Get(reader.readObservances(must.Get(Parse(text))(t).ListChildren("VTIMEZONE")[0]))(t)
			for at := start; at.Before(end); at = at.Add(day) {
				_, next := at.ZoneBounds()
				for _, instant := range []time.Time{at, next.Add(-time.Second), next} {
					if instant.After(start) && instant.Before(end) && described(instant) != newZone(location)(instant) {
						t.Fatalf("%s from %d: the offset at %v is %v", name, firstYear, instant, described(instant))
					}
				}
			}
		}
	}
}
