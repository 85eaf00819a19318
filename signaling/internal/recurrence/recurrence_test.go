package recurrence

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestExpand(t *testing.T) {
	for _, c := range []struct {
		name, zone, start string
		repeat            wire.Recurrence
		until, rule, utc  string
	}{
		{"single", "Asia/Tokyo", "2027-03-01T09:30", "", "", "", "03-01T00:30"},
		{"spring", "Europe/Berlin", "2027-03-22T09:00", wire.RepeatWeekly, "2027-04-05", "FREQ=WEEKLY;COUNT=3", "03-22T08:00 03-29T07:00 04-05T07:00"},
		{"skipped time", "America/New_York", "2027-03-13T02:30", wire.RepeatDaily, "2027-03-15", "FREQ=DAILY;COUNT=3", "03-13T07:30 03-14T07:30 03-15T06:30"},
		{"repeated time, west", "America/New_York", "2027-11-06T01:30", wire.RepeatDaily, "2027-11-08", "FREQ=DAILY;COUNT=3", "11-06T05:30 11-07T05:30 11-08T06:30"},
		{"repeated time, east", "Europe/Berlin", "2027-10-31T02:30", "", "", "", "10-31T00:30"},
		{"just after a change", "Europe/Berlin", "2027-03-28T03:00", "", "", "", "03-28T01:00"},
		{"half an hour", "Australia/Lord_Howe", "2027-03-26T12:00", wire.RepeatBiweekly, "2027-04-22", "FREQ=WEEKLY;INTERVAL=2;COUNT=2", "03-26T01:00 04-09T01:30"},
		{"short months", "UTC", "2027-01-31T10:00", wire.RepeatMonthly, "2027-05-30", "FREQ=MONTHLY;BYMONTHDAY=-1;COUNT=4", "01-31T10:00 02-28T10:00 03-31T10:00 04-30T10:00"},
		{"the 30th", "UTC", "2028-01-30T10:00", wire.RepeatMonthly, "2028-03-31", "FREQ=MONTHLY;BYMONTHDAY=30;COUNT=3", "01-30T10:00 02-29T10:00 03-30T10:00"},
		{"the 29th", "UTC", "2027-01-29T10:00", wire.RepeatMonthly, "2027-03-31", "FREQ=MONTHLY;BYMONTHDAY=29;COUNT=3", "01-29T10:00 02-28T10:00 03-29T10:00"},
		{"the 28th", "UTC", "2027-02-28T10:00", wire.RepeatMonthly, "2027-03-31", "FREQ=MONTHLY;COUNT=2", "02-28T10:00 03-28T10:00"},
		{"skipped first time", "America/New_York", "2027-03-14T02:30", wire.RepeatWeekly, "2027-03-21", "FREQ=WEEKLY;COUNT=2", "03-14T07:30 03-21T06:30"},
		{"local weekdays", "Pacific/Auckland", "2027-01-02T08:00", wire.RepeatWeekdays, "2027-01-05", "FREQ=WEEKLY;BYDAY=MO,TU,WE,TH,FR;COUNT=2", "01-03T19:00 01-04T19:00"},
	} {
		s, err := Expand(wire.ScheduleRequest{TimeZone: c.zone, Start: c.start, Repeat: c.repeat, RepeatUntil: c.until})
		var got []string
		for _, start := range listStarts(s) {
			got = append(got, start.UTC().Format("01-02T15:04"))
		}
		if err != nil || s.Rule != c.rule || strings.Join(got, " ") != c.utc {
			t.Errorf("%s: %v, rule %q, starts %v; want %q, %s", c.name, err, s.Rule, got, c.rule, c.utc)
		}
	}
}

func TestNext(t *testing.T) {
	s, err := Expand(wire.ScheduleRequest{TimeZone: "UTC", Start: "2027-01-04T10:00", Repeat: wire.RepeatDaily, RepeatUntil: "2027-01-06"})
	if err != nil {
		t.Fatal(err)
	}
	for since, want := range map[time.Duration]int{-day: 0, 59 * time.Minute: 0, time.Hour: 1, 9 * day: 2} {
		if got := s.Next(s.First().Add(since), time.Hour); !got.Equal(listStarts(s)[want]) {
			t.Errorf("after %v: %v, want occurrence %d", since, got, want)
		}
	}
}

func TestRefusals(t *testing.T) {
	const start = "2027-01-02T10:00" // a Saturday
	for field, requests := range map[string][]wire.ScheduleRequest{
		"timeZone": {{Start: start}, {Start: start, TimeZone: "Local"}, {Start: start, TimeZone: "Mars/Olympus"}, {Start: start, TimeZone: "posixrules"}},
		"start":    {{TimeZone: "UTC"}, {TimeZone: "UTC", Start: "2027-02-30T10:00"}},
		"repeatUntil": {
			{TimeZone: "UTC", Start: start, RepeatUntil: "2027-02-01"},
			{TimeZone: "UTC", Start: start, Repeat: wire.RepeatDaily, RepeatUntil: "9999-01-01"},
			{TimeZone: "UTC", Start: start, Repeat: wire.RepeatWeekdays, RepeatUntil: "2027-01-03"},
		},
	} {
		for _, q := range requests {
			if _, err := Expand(q); err == nil || !strings.HasPrefix(err.Error(), "field "+field) {
				t.Errorf("%+v: %v, want an error about %s", q, err, field)
			}
		}
	}
}

func FuzzExpand(f *testing.F) {
	f.Add("Europe/Berlin", "2027-03-22T02:30", "daily", "2028-04-05")
	f.Add("Pacific/Apia", "2011-12-28T10:00", "daily", "2012-01-02")
	f.Fuzz(func(t *testing.T, zone, start, repeat, until string) {
		s, err := Expand(wire.ScheduleRequest{TimeZone: zone, Start: start, Repeat: wire.Recurrence(repeat), RepeatUntil: until})
		if err != nil {
			return
		}
		if starts := listStarts(s); !starts[0].Equal(s.First()) || !starts[len(starts)-1].Equal(s.Last()) || !slices.IsSortedFunc(starts, time.Time.Compare) {
			t.Errorf("occurrences %v", starts)
		}
	})
}

func listStarts(s Series) (starts []time.Time) {
	for local := range s.listLocal(s.FirstLocal) {
		starts = append(starts, ical.ResolveLocal(local, s.Zone))
	}
	return starts
}

func TestLongSeries(t *testing.T) {
	for until, rule := range map[string]string{"": "FREQ=WEEKLY", "2033-01-03": "FREQ=WEEKLY;COUNT=314"} {
		s, err := Expand(wire.ScheduleRequest{TimeZone: "America/Los_Angeles", Start: "2027-01-04T23:00", Repeat: wire.RepeatWeekly, RepeatUntil: until})
		now := time.Date(2031, 7, 8, 6, 30, 0, 0, time.UTC) // during an occurrence
		if err != nil || s.Rule != rule || !s.Next(now, time.Hour).Equal(now.Add(-30*time.Minute)) || s.Next(now, time.Minute).Sub(now) != 7*day-30*time.Minute {
			t.Errorf("until %q: %+v, %v", until, s, err)
		}
	}
}
