// Package ical reads, edits and writes iCalendar objects (RFC 5545).
//
// [Append] writes an event. [Parse] reads one so that an edit leaves all other bytes as they are, and
// [ListOccurrences] expands it in a bounded number of steps.
//
// Anyone who sends an invitation supplies input, and edits go back into users' own calendars. That rules
// out github.com/emersion/go-ical (commit 439c63c):
//   - Its decoder panics on a parameter such as CN="A"B, takes time quadratic in the length of a
//     parameter, and does not limit nesting.
//   - It ignores VTIMEZONE, so it cannot read the times of testdata/outlook.ics and thunderbird.ics. It
//     also refuses an EXDATE with several values.
//   - Its encoder reorders properties, does not fold lines (RFC 5545 §3.1), and refuses an empty feed.
//   - Its recurrence library, rrule-go, has no limit on steps: it searches until the year 9999 for
//     FREQ=DAILY;BYMONTH=2;BYMONTHDAY=30, whatever UNTIL and the requested interval are.
package ical

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Event is an appointment. Text may hold anything that is valid UTF-8.
type Event struct {
	UID         string // the same for the same appointment: a calendar that has it replaces it
	Stamp       time.Time
	Start, End  time.Time
	Summary     string
	Description string
	URL         string // where it takes place
	Recurrence  Recurrence
	Sequence    int64 // the revision (RFC 5545 §3.8.7.4)
	Cancelled   bool

	// With an Organizer, the event is an iTIP message (RFC 5546) to the Attendee.
	Organizer, Attendee Person
}

// Append appends the calendar with the event to dst.
func Append(dst []byte, e Event) []byte {
	return appendCalendar(dst, slices.Concat(describeMethod(e), describeZone(e), describeEvent(e)))
}

func appendCalendar(dst []byte, lines [][2]string) []byte {
	dst = append(dst, "BEGIN:VCALENDAR\r\nVERSION:2.0\r\nPRODID:-//Sotto//Meetings//EN\r\n"...)
	for _, l := range lines {
		dst = fold(dst, l[0]+":"+l[1])
	}
	return append(dst, "END:VCALENDAR\r\n"...)
}

func describeEvent(e Event) [][2]string {
	return slices.Concat([][2]string{{"BEGIN", "VEVENT"}, {"UID", escape(e.UID)}, {"DTSTAMP", utc(e.Stamp)}}, describeTimes(e),
		[][2]string{{"SUMMARY", escape(e.Summary)}}, describePeople(e), describeDetails(e), [][2]string{{"END", "VEVENT"}})
}

// describeDetails returns the revision, followed by the cancellation or by the location and a reminder.
func describeDetails(e Event) (lines [][2]string) {
	if e.Sequence > 0 {
		lines = append(lines, [2]string{"SEQUENCE", strconv.FormatInt(e.Sequence, 10)})
	}
	if e.Cancelled {
		return append(lines, [2]string{"STATUS", "CANCELLED"})
	}
	return append(lines, [][2]string{
		{"DESCRIPTION", escape(e.Description)},
		{"LOCATION", escape(e.URL)},
		{"URL", strings.Map(printable, e.URL)},
		{"BEGIN", "VALARM"},
		{"ACTION", "DISPLAY"},
		{"DESCRIPTION", escape(e.Summary)},
		{"TRIGGER", "-PT5M"},
		{"END", "VALARM"},
	}...)
}

// utc is a time in the form that needs no time zone (RFC 5545 §3.3.5, form 2).
func utc(t time.Time) string { return t.UTC().Format("20060102T150405Z") }

// escape writes text (RFC 5545 §3.3.11). Control characters but line ends are left out.
func escape(s string) string {
	return strings.NewReplacer(`\`, `\\`, ";", `\;`, ",", `\,`, "\n", `\n`).Replace(strings.Map(func(r rune) rune {
		if r == '\n' {
			return r
		}
		return printable(r)
	}, s))
}

func printable(r rune) rune {
	if r < ' ' || r == 0x7f {
		return -1
	}
	return r
}

// fold ends a line, after every 75 bytes at most, and never within a character (RFC 5545 §3.1).
func fold(dst []byte, line string) []byte {
	for most := 75; len(line) > most; most = 74 { // the space counts
		cut := most
		for !utf8.RuneStart(line[cut]) {
			cut--
		}
		dst = append(append(dst, line[:cut]...), "\r\n "...)
		line = line[cut:]
	}
	return append(append(dst, line...), "\r\n"...)
}
