package ical

import (
	"maps"
	"slices"
)

// AppendFeed appends a calendar for subscribers (RFC 7986) to dst. Series in the same time zone share
// one VTIMEZONE.
func AppendFeed(dst []byte, events []Event) []byte {
	lines := [][2]string{{"NAME", "Sotto"}, {"X-WR-CALNAME", "Sotto"}, {"REFRESH-INTERVAL;VALUE=DURATION", "PT15M"}, {"X-PUBLISHED-TTL", "PT15M"}}
	spans := map[string]Event{} // for each zone, an event that covers all its series
	for _, e := range events {
		if e.Recurrence.Rule == "" {
			continue
		}
		name := e.Recurrence.Zone.String()
		if span, found := spans[name]; found {
			if span.Start.Before(e.Start) {
				e.Start, e.End = span.Start, span.End
			}
			if span.Recurrence.Last.After(e.Recurrence.Last) {
				e.Recurrence.Last = span.Recurrence.Last
			}
		}
		spans[name] = e
	}
	for _, name := range slices.Sorted(maps.Keys(spans)) {
		lines = append(lines, describeZone(spans[name])...)
	}
	for _, e := range events {
		lines = append(lines, describeEvent(e)...)
	}
	return appendCalendar(dst, lines)
}
