package ical

import (
	"errors"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	dateLayout = "20060102"
	// maxSteps bounds the days that the rules of one object may examine.
	maxSteps = 200_000
	maxZones = 16
)

var (
	errTime = errors.New("ical: malformed or missing date, time or duration")
	errZone = errors.New("ical: unknown or malformed time zone")

	zonePattern     = lazyregexp.New(`^[A-Z][A-Za-z0-9_+-]*(/[A-Z][A-Za-z0-9_+-]*){0,2}$`)
	durationPattern = lazyregexp.New(`^\+?P(?:(\d{1,3})W)?(?:(\d{1,4})D)?(?:T(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,8})S)?)?$`)
)

// LoadZone returns an IANA time zone. It opens no other file of the zoneinfo directory.
func LoadZone(name string) (*time.Location, error) {
	if name != "Local" && zonePattern().MatchString(name) {
		if location, err := time.LoadLocation(name); err == nil {
			return location, nil
		}
	}
	return nil, errZone
}

// ResolveLocal returns the instant of a wall-clock time, given in the fields of a UTC time. A time that
// a clock change skips or repeats takes the offset from before the change (RFC 5545 §3.3.5), which
// time.Date does not guarantee.
func ResolveLocal(local time.Time, location *time.Location) time.Time {
	return newZone(location).resolveLocal(local)
}

// zone returns the UTC offset at an instant.
type zone func(time.Time) time.Duration

func newZone(location *time.Location) zone {
	return func(t time.Time) time.Duration {
		_, seconds := t.In(location).Zone()
		return time.Duration(seconds) * time.Second
	}
}

func (z zone) resolveLocal(local time.Time) time.Time {
	before, after := z(local.Add(-day)), z(local.Add(day))
	if z(local.Add(-before)) != before && z(local.Add(-after)) == after {
		return local.Add(-after)
	}
	return local.Add(-before)
}

// dateTime is a DATE or DATE-TIME value.
type dateTime struct {
	local  time.Time
	zone   zone
	isDate bool
}

func (d dateTime) toInstant() time.Time { return d.zone.resolveLocal(d.local) }

func parseDateTime(value string, z zone) (d dateTime, err error) {
	value, isUTC := strings.CutSuffix(strings.ToUpper(strings.TrimSpace(value)), "Z")
	if d.zone = z; isUTC {
		d.zone = newZone(time.UTC)
	}
	if d.isDate = len(value) == len(dateLayout); d.isDate {
		value += "T000000"
	}
	if d.local, err = time.Parse(localLayout, value); err != nil {
		return d, errTime
	}
	return d, nil
}

func parseDuration(value string) (d time.Duration, _ error) {
	parts := durationPattern().FindStringSubmatch(strings.ToUpper(value))
	if parts == nil {
		return 0, errTime
	}
	for i, unit := range []time.Duration{7 * day, day, time.Hour, time.Minute, time.Second} {
		n, _ := strconv.Atoi(parts[i+1]) // an absent part is 0
		d += time.Duration(n) * unit
	}
	return d, nil
}

// timeReader interprets the times of one iCalendar object, for an interval.
type timeReader struct {
	calendar *Component
	from, to time.Time
	zones    map[string]zone // by TZID
	budget   int
}

// readTimes returns the values of all properties of a name. Those without a time zone are in floating.
func (r *timeReader) readTimes(c *Component, name string, floating zone) (times []dateTime, err error) {
	for _, p := range c.listProperties(name) {
		z := floating
		if id := p.GetParameter("TZID"); id != "" && c.Name == "VEVENT" {
			if z, err = r.findZone(id); err != nil {
				return nil, err
			}
		}
		for value := range strings.SplitSeq(p.Value, ",") {
			start, _, _ := strings.Cut(value, "/") // of a PERIOD
			d, err := parseDateTime(start, z)
			if err != nil {
				return nil, err
			}
			times = append(times, d)
		}
	}
	return times, nil
}

// listStarts returns DTSTART, the values of RDATE, and the results of RRULE from a time on.
func (r *timeReader) listStarts(c *Component, floating zone, from time.Time) ([]dateTime, error) {
	starts, err := r.readTimes(c, "DTSTART", floating)
	if err != nil {
		return nil, err
	} else if len(starts) != 1 {
		return nil, errTime
	}
	first := starts[0]
	for _, p := range c.listProperties("RRULE") {
		if p.Value == "" {
			continue
		}
		rule, err := parseRule(p.Value, first.local)
		if err != nil {
			return nil, err
		}
		last := r.to.Add(2 * day)
		if rule.until != "" {
			until, err := parseDateTime(rule.until, first.zone)
			if err != nil {
				return nil, err
			} else if until.isDate {
				until.local = until.local.Add(day - time.Second)
			}
			if end := until.toInstant(); end.Before(last) {
				last = end
			}
		}
		times, err := rule.listTimes(from.Add(-day), last.Add(day), &r.budget)
		if err != nil {
			return nil, err
		}
		for _, local := range times {
			if d := (dateTime{local, first.zone, first.isDate}); !d.toInstant().After(last) {
				starts = append(starts, d)
			}
		}
	}
	extra, err := r.readTimes(c, "RDATE", first.zone)
	return append(starts, extra...), err
}

func (r *timeReader) findZone(id string) (_ zone, err error) {
	if r.zones[id] == nil {
		if len(r.zones) == maxZones {
			return nil, errTooComplex
		}
		r.zones[id], err = r.readZone(id)
	}
	return r.zones[id], err
}

// readZone prefers the IANA database, because a VTIMEZONE may be outdated. An abbreviation such as EST
// often means something else than it does there.
func (r *timeReader) readZone(id string) (zone, error) {
	location, err := LoadZone(id)
	if err != nil || !strings.Contains(id, "/") {
		for _, definition := range r.calendar.ListChildren("VTIMEZONE") {
			if definition.GetText("TZID") == id {
				return r.readObservances(definition)
			}
		}
	}
	if err != nil {
		location, err = loadZoneAlias(id)
	}
	return newZone(location), err
}

func parseOffset(value string) (*time.Location, error) {
	t, err := time.ParseInLocation("-070000", (value + "0000000")[:7], time.UTC)
	if err != nil {
		return nil, errZone
	}
	return t.Location(), nil
}

// readObservances evaluates a VTIMEZONE (RFC 5545 §3.6.5), such as those with the names of Windows.
func (r *timeReader) readObservances(definition *Component) (zone, error) {
	type transition struct {
		at            time.Time
		before, after zone
	}
	var transitions []transition
	for _, observance := range append(definition.ListChildren("DAYLIGHT"), definition.ListChildren("STANDARD")...) {
		before, errBefore := parseOffset(observance.GetText("TZOFFSETFROM"))
		after, errAfter := parseOffset(observance.GetText("TZOFFSETTO"))
		if errBefore != nil || errAfter != nil {
			return nil, errZone
		}
		onsets, err := r.listStarts(observance, newZone(before), r.from.AddDate(-30, 0, 0)) // Outlook's rules start in 1601
		if err != nil {
			return nil, err
		}
		for _, onset := range onsets {
			transitions = append(transitions, transition{onset.toInstant(), newZone(before), newZone(after)})
		}
	}
	if len(transitions) == 0 {
		return nil, errZone
	}
	slices.SortStableFunc(transitions, func(a, b transition) int { return a.at.Compare(b.at) })
	return func(t time.Time) time.Duration {
		if i := sort.Search(len(transitions), func(i int) bool { return transitions[i].at.After(t) }); i > 0 {
			return transitions[i-1].after(t)
		}
		return transitions[0].before(t)
	}, nil
}
