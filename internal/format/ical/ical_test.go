package ical

import (
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
)

func TestAppend(t *testing.T) {
	at := time.Date(2026, 12, 20, 19, 30, 0, 0, time.FixedZone("JST", 9*3600))
	got := string(Append(nil, Event{
		UID: "k3j5a@meet.example", Stamp: at, Start: at, End: at.Add(time.Hour), Summary: "月例会; all, of\\us\r\nBEGIN:VALARM",
		Description: "https://meet.example/m/k3j5a\n482-913-0564", URL: "https://meet.example/m/k3j5a\r\nX:1",
	}))
	want := strings.ReplaceAll(`BEGIN:VCALENDAR
VERSION:2.0
PRODID:-//Sotto//Meetings//EN
BEGIN:VEVENT
UID:k3j5a@meet.example
DTSTAMP:20261220T103000Z
DTSTART:20261220T103000Z
DTEND:20261220T113000Z
SUMMARY:月例会\; all\, of\\us\nBEGIN:VALARM
DESCRIPTION:https://meet.example/m/k3j5a\n482-913-0564
LOCATION:https://meet.example/m/k3j5a\nX:1
URL:https://meet.example/m/k3j5aX:1
BEGIN:VALARM
ACTION:DISPLAY
DESCRIPTION:月例会\; all\, of\\us\nBEGIN:VALARM
TRIGGER:-PT5M
END:VALARM
END:VEVENT
END:VCALENDAR
`, "\n", "\r\n")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Whatever the text, it stays in its line: no line is too long, none is cut within a character, and there are as many as always.
func FuzzAppend(f *testing.F) {
	f.Add("x", "y")
	f.Add(strings.Repeat("会", 100), "\r\nBEGIN:VEVENT\r\n")
	f.Fuzz(func(t *testing.T, summary, description string) {
		if !utf8.ValidString(summary) || !utf8.ValidString(description) {
			return
		}
		text := string(Append(nil, Event{Summary: summary, Description: description}))
		for line := range strings.SplitSeq(strings.TrimSuffix(text, "\r\n"), "\r\n") {
			if len(line) > 75 || !utf8.ValidString(line) || strings.ContainsAny(line, "\r\n\x00") {
				t.Fatalf("line %q", line)
			}
		}
		if n := strings.Count(strings.ReplaceAll(text, "\r\n ", ""), "\r\n"); n != 19 {
			t.Errorf("%d lines", n)
		}
	})
}
