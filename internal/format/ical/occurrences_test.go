package ical

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"
)

// The files in testdata were written for this test, in the dialects of the programs that they are named after.
var dialects = map[string]string{
	"outlook":     "0227T0900 30m0s Monatsabschluss, Köln|0331T0800 30m0s Monatsabschluss, Köln|0430T0800 30m0s Monatsabschluss, Köln",
	"google":      "0302T1400 1h0m0s Planning|0317T1800 45m0s Planning (moved)|0323T1300 1h0m0s Planning",
	"apple":       "0302T2300 1h0m0s 営業定例会議|0304T2300 1h0m0s 営業定例会議|0316T2300 1h0m0s 営業定例会議",
	"thunderbird": "0401T2230 15m0s Stand-up|0405T2330 15m0s Stand-up|0406T2330 15m0s Stand-up",
}

// summarizeObject describes the first three occurrences in 2026, in UTC. Floating times are at UTC+9.
func summarizeObject(text string) (string, error) {
	object, err := Parse([]byte(text))
	if err != nil {
		return "", err
	}
	from := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	list, err := ListOccurrences(object, time.FixedZone("", 9*3600), from, from.AddDate(1, 0, 0))
	var lines []string
	for _, o := range list[:min(len(list), 3)] {
		lines = append(lines, strings.TrimSpace(fmt.Sprintln(o.Start.UTC().Format("0102T1504"), o.End.Sub(o.Start), o.Event.GetText("SUMMARY"))))
	}
	return strings.Join(lines, "|"), err
}

func readDialect(t testing.TB, name string) string {
	data, err := os.ReadFile("testdata/" + name + ".ics")
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestDialects(t *testing.T) {
	for name, want := range dialects {
		text := readDialect(t, name)
		for i, variant := range []string{
			text, "\ufeff" + text, strings.ReplaceAll(text, "\r", ""), "\r\n" + text + "\r\n", strings.TrimSpace(text),
			strings.ReplaceAll(text, "DTSTART", "dtstart"), strings.ReplaceAll(text, "ö", "\xc3\r\n \xb6"),
		} {
			if got, err := summarizeObject(variant); got != want {
				t.Errorf("%s, variant %d: got %q (%v), want %q", name, i, got, err, want)
			}
		}
	}
}

func TestEditKeepsOtherBytes(t *testing.T) {
	text := readDialect(t, "outlook")
	object, err := Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	object.ListChildren("VEVENT")[0].SetText("LOCATION", "a,\r\nATTENDEE:b")
	if got := string(object.Encode()); got != strings.Replace(text, `Raum 4\; @Sotto`, `a\,\nATTENDEE:b`, 1) {
		t.Errorf("edited object:\n%s", got)
	}
}

func wrapEvent(lines string) string {
	return strings.ReplaceAll("BEGIN:VCALENDAR BEGIN:VEVENT "+lines+" END:VEVENT END:VCALENDAR", " ", "\r\n")
}

func TestOccurrences(t *testing.T) {
	const start = "DTSTART:20260131T100000Z "
	for _, c := range [][2]string{
		{start + "RRULE:FREQ=MONTHLY", "0131T1000 0s|0331T1000 0s|0531T1000 0s"},
		{start + "RRULE:FREQ=MONTHLY;BYMONTHDAY=-1;COUNT=2;", "0131T1000 0s|0228T1000 0s"},
		{start + "RRULE:FREQ=DAILY;UNTIL=20260201", "0131T1000 0s|0201T1000 0s"},
		{start + "RRULE:FREQ=DAILY;UNTIL=20260201T095959Z", "0131T1000 0s"},
		{start + "RRULE:FREQ=DAILY;COUNT=3 EXDATE;VALUE=DATE:20260131,20260202", "0201T1000 0s"},
		{start + "RRULE:FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30", "0131T1000 0s"},
		{start + "RDATE:20260131T100000Z,20260601T120000Z DURATION:PT1H30M", "0131T1000 1h30m0s|0601T1200 1h30m0s"},
		{start + "RRULE: RRULE:FREQ=DAILY;COUNT=-1;UNTIL=20260201", "0131T1000 0s|0201T1000 0s"},
		{start + "STATUS:CANCELLED", ""},
		{start + "RRULE:FREQ=DAILY;COUNT=2 END:VEVENT BEGIN:VEVENT RECURRENCE-ID:20260131T100000Z STATUS:CANCELLED", "0201T1000 0s"},
		{"DTSTART;VALUE=DATE:19900704 RRULE:FREQ=YEARLY", "0703T1500 24h0m0s"},
		{"DTSTART:20260704T100000", "0704T0100 0s"},
		{"DTSTART;TZID=Europe/Berlin:20260329T023000", "0329T0130 0s"},
		{"DTSTART;TZID=Europe/Berlin:20261025T023000", "1025T0030 0s"},
	} {
		if got, err := summarizeObject(wrapEvent(c[0])); err != nil || got != c[1] {
			t.Errorf("%s: got %q (%v), want %q", c[0], got, err, c[1])
		}
	}
}

func TestZonesWithoutDefinition(t *testing.T) {
	for id, want := range map[string]string{
		"W. Europe Standard Time":               "1013T0800 0s",
		`"Tokyo Standard Time"`:                 "1013T0100 0s",
		"/mozilla.org/20050126_1/Europe/Berlin": "1013T0800 0s",
		"/example.org/America/Argentina/Salta":  "1013T1300 0s",
		"Customized Time Zone":                  "",
		"/etc/passwd":                           "",
	} {
		if got, err := summarizeObject(strings.Replace(wrapEvent("DTSTART;TZID=?:20261013T100000"), "?", id, 1)); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q (%v), want %q", id, got, err, want)
		}
	}
	for _, names := range windowsZones {
		if _, err := loadZoneAlias(names[0]); err != nil {
			t.Errorf("%s: %v", names, err)
		}
	}
}

func TestRefusedObjects(t *testing.T) {
	const start = "DTSTART:20260131T100000Z "
	for _, c := range [][2]string{
		{start + "RRULE:FREQ=SECONDLY", "RRULE"},
		{start + "RRULE:FREQ=DAILY;INTERVAL=0", "RRULE"},
		{"DTSTART:00010101T000000Z RRULE:FREQ=DAILY;COUNT=999999999", "too complex"},
		{"DTSTART;TZID=../../etc/passwd:20260131T100000", "time zone"},
		{start + "DTEND:20260130T100000Z", "precedes"},
		{"SUMMARY:a", "missing date"},
		{"SUMMARY:K\xf6ln", "UTF-8"},
		{strings.Repeat("BEGIN:A ", maxNesting), "nested"},
		{strings.Repeat("A:b ", maxLines), "content lines"},
		{"A:" + strings.Repeat("b", MaxObjectBytes), "exceeds"},
		{"A:b\rC:d", "CR without LF"},
		{start + "\x1bDTEND:20260131T110000Z", "NAME:VALUE"},
		{"END:VTODO", "does not match"},
	} {
		if _, err := summarizeObject(wrapEvent(c[0])); err == nil || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%.60s: got %v, want %q", c[0], err, c[1])
		}
	}
}

func TestFeedSharesTimeZones(t *testing.T) {
	berlin, _ := LoadZone("Europe/Berlin") // embedded
	var events []Event
	for _, month := range []time.Month{7, 1, 12} {
		local := time.Date(2026, month, 5, 9, 0, 0, 0, time.UTC)
		start := ResolveLocal(local, berlin)
		events = append(events, Event{UID: month.String(), Start: start, End: start, Recurrence: Recurrence{"FREQ=DAILY;COUNT=1", berlin, local, start}})
	}
	feed := strings.ReplaceAll(string(AppendFeed(nil, events)), "Europe/Berlin", "Only in the feed")
	if got, err := summarizeObject(feed); got != "0105T0800 0s|0705T0700 0s|1205T0800 0s" || strings.Count(feed, "BEGIN:VTIMEZONE") != 1 {
		t.Errorf("got %q (%v) from:\n%s", got, err, feed)
	}
}

func FuzzParse(f *testing.F) {
	for name := range dialects {
		f.Add([]byte(readDialect(f, name)))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		organizers := ScanProperties(string(data), "ORGANIZER")
		object, err := Parse(data)
		if err != nil {
			return
		}
		if !bytes.Equal(object.Encode(), data) {
			t.Fatal("encoding changes the object")
		}
		_, _ = summarizeObject(string(data)) // must return
		for _, event := range object.ListChildren("VEVENT") {
			if p := event.GetProperty("ORGANIZER"); p.Name != "" && !slices.Contains(organizers, p) {
				t.Fatal("ScanProperties misses an organizer")
			}
			event.SetText("LOCATION", "link")
		}
		if _, err := Parse(object.Encode()); err != nil && len(data) < maxLines {
			t.Fatalf("after an edit: %v", err)
		}
	})
}
