package ical

import (
	"fmt"
	"testing"
	"time"
)

func TestShortFebruariesAreListed(t *testing.T) {
	at := func(year int, month time.Month, day int) time.Time {
		return time.Date(year, month, day, 9, 0, 0, 0, time.UTC)
	}
	for _, c := range []struct {
		rule        string
		first, last time.Time
		want        string
	}{
		{"30;COUNT=14", at(2027, 1, 30), at(2028, 2, 29), "30;UNTIL=20280229T090000Z] [RDATE;TZID=UTC 20270228T090000] [RDATE;TZID=UTC 20280229T090000"},
		{"29;COUNT=24", at(2027, 3, 29), at(2029, 2, 28), "29;UNTIL=20290228T090000Z] [RDATE;TZID=UTC 20290228T090000"},
		{"30;COUNT=2", at(2027, 12, 30), at(2028, 1, 30), "30;UNTIL=20280130T090000Z"},
		{"-1;COUNT=3", at(2027, 1, 31), at(2027, 3, 31), "-1;COUNT=3"},
	} {
		const head = "FREQ=MONTHLY;BYMONTHDAY="
		e := Event{Start: c.first, Recurrence: Recurrence{Rule: head + c.rule, Zone: time.UTC, FirstLocal: c.first, Last: c.last}}
		if got, want := fmt.Sprint(describeRule(e)), "[[RRULE "+head+c.want+"]]"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
