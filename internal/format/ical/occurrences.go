package ical

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"
)

// Occurrence is one instance of an event.
type Occurrence struct {
	Start, End time.Time
	Event      *Component // the VEVENT of the series, or the one that overrides this instance
}

// IsOverride reports whether a VEVENT replaces one instance of a series.
func (c *Component) IsOverride() bool { return c.findProperty("RECURRENCE-ID") >= 0 }

// ListOccurrences returns the instances of a calendar's events that overlap an interval and are not
// canceled, the earliest first. Dates and floating times are in the given time zone.
func ListOccurrences(calendar *Component, floating *time.Location, from, to time.Time) (list []Occurrence, _ error) {
	r := &timeReader{calendar: calendar, from: from, to: to, zones: map[string]zone{}, budget: maxSteps}
	series := map[string][]*Component{}
	for _, event := range calendar.ListChildren("VEVENT") {
		if event.GetProperty("RECURRENCE-ID").GetParameter("RANGE") != "" || event.findProperty("EXRULE") >= 0 {
			return nil, errors.New("ical: RANGE and EXRULE are not supported")
		}
		series[event.GetText("UID")] = append(series[event.GetText("UID")], event)
	}
	isCanceled := func(event *Component) bool { return strings.EqualFold(event.GetText("STATUS"), "CANCELLED") }
	for _, events := range series {
		masters := slices.DeleteFunc(slices.Clone(events), (*Component).IsOverride)
		if len(masters) > 1 {
			return nil, errors.New("ical: several events have the same UID")
		}
		for _, event := range events {
			if isCanceled(event) || slices.ContainsFunc(masters, isCanceled) {
				continue
			}
			found, err := r.expandEvent(event, events, newZone(floating))
			if err != nil {
				return nil, err
			}
			list = append(list, found...)
		}
	}
	slices.SortFunc(list, func(a, b Occurrence) int { return cmp.Or(a.Start.Compare(b.Start), a.End.Compare(b.End)) })
	return slices.Compact(list), nil
}

func (r *timeReader) expandEvent(event *Component, series []*Component, floating zone) (list []Occurrence, _ error) {
	starts, err := r.readTimes(event, "DTSTART", floating)
	if err != nil || len(starts) != 1 {
		return nil, cmp.Or(err, errTime)
	}
	length, err := r.readLength(event, starts[0])
	if err != nil {
		return nil, err
	}
	var excluded map[string]bool
	if !event.IsOverride() {
		if excluded, err = r.readExceptions(series, starts[0]); err != nil {
			return nil, err
		}
		if starts, err = r.listStarts(event, floating, r.from.Add(-length)); err != nil {
			return nil, err
		}
	}
	for _, start := range starts {
		o := Occurrence{Start: start.toInstant(), Event: event}
		if o.End = o.Start.Add(length); start.isDate {
			o.End = start.zone.resolveLocal(start.local.Add(length))
		}
		if o.End.After(r.from) && o.Start.Before(r.to) && !excluded[utc(o.Start)] && !excluded[start.local.Format(dateLayout)] {
			list = append(list, o)
		}
	}
	return list, nil
}

// readExceptions returns the deleted and overridden instances, as UTC times or as dates. Programs mix
// the two types within a series.
func (r *timeReader) readExceptions(series []*Component, first dateTime) (map[string]bool, error) {
	excluded := map[string]bool{}
	for _, event := range series {
		for _, name := range []string{"EXDATE", "RECURRENCE-ID"} {
			times, err := r.readTimes(event, name, first.zone)
			if err != nil {
				return nil, err
			}
			for _, d := range times {
				if d.isDate || first.isDate && d.local.Hour() == 0 {
					excluded[d.local.Format(dateLayout)] = true
				} else {
					excluded[utc(d.toInstant())] = true
				}
			}
		}
	}
	return excluded, nil
}

func (r *timeReader) readLength(event *Component, start dateTime) (time.Duration, error) {
	switch ends, err := r.readTimes(event, "DTEND", start.zone); {
	case err != nil:
		return 0, err
	case len(ends) > 0 && start.isDate:
		return max(ends[0].local.Sub(start.local), day), nil
	case len(ends) > 0 && ends[0].toInstant().Before(start.toInstant()):
		return 0, errors.New("ical: DTEND precedes DTSTART")
	case len(ends) > 0:
		return ends[0].toInstant().Sub(start.toInstant()), nil
	case event.GetText("DURATION") != "":
		return parseDuration(event.GetText("DURATION"))
	case start.isDate:
		return day, nil
	}
	return 0, nil
}
