package ical

import (
	"strings"
	"time"
)

// MissesFebruary reports whether a rule is monthly on a day that only February can lack. Such a series
// gets an RDATE for the last day of that month. A rule alone would need BYSETPOS beside BYMONTHDAY,
// which Thunderbird ignores and Outlook does not map (MS-OXCICAL §2.1.3.2.2).
func MissesFebruary(rule string) bool {
	return strings.HasPrefix(rule, "FREQ=MONTHLY;BYMONTHDAY=29") || strings.HasPrefix(rule, "FREQ=MONTHLY;BYMONTHDAY=30")
}

// describeRule returns the RRULE of a series, and the RDATEs of its short Februaries within listedYears.
func describeRule(e Event) [][2]string {
	r := e.Recurrence
	if !MissesFebruary(r.Rule) {
		return [][2]string{{"RRULE", r.Rule}}
	}
	rule, _, hasCount := strings.Cut(r.Rule, ";COUNT=")
	if hasCount { // programs differ in whether they count February
		rule += ";UNTIL=" + utc(r.Last)
	}
	lines := [][2]string{{"RRULE", rule}}
	hour, minute, _ := r.FirstLocal.Clock()
	for year := r.FirstLocal.Year(); year < max(e.Start.Year(), e.Stamp.Year())+listedYears; year++ {
		local := time.Date(year, time.March, 0, hour, minute, 0, 0, time.UTC)
		if local.Day() < r.FirstLocal.Day() && local.After(r.FirstLocal) && !ResolveLocal(local, r.Zone).After(r.Last) {
			lines = append(lines, [2]string{"RDATE;TZID=" + r.Zone.String(), local.Format(localLayout)})
		}
	}
	return lines
}
