package calendarsync

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/format/ical"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// A different digest would overwrite what users have edited in their calendars. The expected values are
// those of version 1.2.0.
func TestEventVersionIsStable(t *testing.T) {
	start := time.Date(2027, 1, 5, 9, 0, 0, 0, time.FixedZone("", 9*60*60))
	e := ical.Event{
		Start: start, End: start.Add(time.Hour), Description: "議題\n1.\t\"a\"", URL: "https://meet.example.org/r?a=1&b=2",
		Recurrence: ical.Recurrence{Rule: "FREQ=WEEKLY;COUNT=3", Zone: time.UTC},
	}
	if err := json.Unmarshal([]byte("\"<R&D>\u2028\xff\""), &e.Summary); err != nil { // titles arrive as JSON
		t.Fatal(err)
	}
	if got, want := newVersion(e, "space"), (version{"p2x0eAGFFhpV", "ytzmil5jT8uG", "fRZG90rDIZij", "KYUKtasrD2Jm", "kXSyigxIn-2P"}); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// 1.2.0 wrote a monthly series without the rule for shorter months.
func TestRuleForShorterMonthsKeepsExceptions(t *testing.T) {
	start := time.Date(2027, 1, 30, 9, 0, 0, 0, time.UTC)
	before := ical.Event{UID: "m_1@sotto", Start: start, End: start.Add(time.Hour), Recurrence: ical.Recurrence{Rule: "FREQ=MONTHLY", Zone: time.UTC}}
	after := before
	after.Recurrence.Rule += ";BYMONTHDAY=30"
	parse := func(lines ...string) *ical.Component {
		head := []string{"BEGIN:VCALENDAR", "BEGIN:VEVENT", "UID:m_1@sotto", "DTSTART:20270130T090000Z"}
		return must.Get(ical.Parse([]byte(strings.Join(slices.Concat(head, lines, []string{"END:VEVENT", "END:VCALENDAR"}), "\r\n"))))(t)
	}
	existing := parse("RRULE:FREQ=MONTHLY", "EXDATE:20270330T090000Z", "END:VEVENT",
		"BEGIN:VEVENT", "UID:m_1@sotto", "RECURRENCE-ID:20270530T090000Z", "DTSTART:20270601T090000Z")
	mergeEvent(existing, parse("RRULE:"+after.Recurrence.Rule, "RDATE:20270228T090000Z"), newVersion(before, ""), newVersion(after, ""))
	for _, line := range []string{"RRULE:" + after.Recurrence.Rule, "RDATE:20270228T090000Z", "EXDATE:20270330T090000Z", "RECURRENCE-ID:20270530T090000Z"} {
		if text := string(existing.Encode()); !strings.Contains(text, line) {
			t.Errorf("no %s in\n%s", line, text)
		}
	}
}
