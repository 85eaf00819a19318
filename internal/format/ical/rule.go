package ical

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

var (
	errRule       = errors.New("ical: malformed or unsupported RRULE")
	errTooComplex = errors.New("ical: the recurrence is too complex")
)

// rule is a recurrence rule (RFC 5545 §3.3.10) with at most one occurrence a day. Its times are
// wall-clock times in the fields of a UTC time.
type rule struct {
	first           time.Time
	frequency       string
	interval, count int
	until           string
	weekStart       int
	weekdays        map[ordinalWeekday]bool
	numbers         map[string]map[int]bool // BYMONTH, BYMONTHDAY, BYYEARDAY and BYSETPOS
}

// ordinalWeekday is an element of BYDAY. The ordinal 0 selects every such day.
type ordinalWeekday struct{ ordinal, weekday int }

func parseWeekday(name string) int {
	return slices.Index([]string{"SU", "MO", "TU", "WE", "TH", "FR", "SA"}, name)
}

func parseRule(text string, first time.Time) (rule, error) {
	r := rule{first: first, interval: 1, weekStart: 1, weekdays: map[ordinalWeekday]bool{}, numbers: map[string]map[int]bool{}}
	for part := range strings.SplitSeq(strings.ToUpper(text), ";") {
		name, values, _ := strings.Cut(strings.TrimSpace(part), "=")
		for value := range strings.SplitSeq(values, ",") {
			if !r.addPart(name, strings.TrimSpace(value)) {
				return r, errRule
			}
		}
	}
	if !slices.Contains([]string{"DAILY", "WEEKLY", "MONTHLY", "YEARLY"}, r.frequency) {
		return r, errRule
	}
	switch {
	case r.frequency == "DAILY" || len(r.weekdays)+len(r.numbers["BYMONTHDAY"])+len(r.numbers["BYYEARDAY"]) > 0:
	case r.frequency == "WEEKLY":
		r.weekdays[ordinalWeekday{0, int(first.Weekday())}] = true
	case r.frequency == "YEARLY" && r.numbers["BYMONTH"] == nil:
		r.numbers["BYMONTH"] = map[int]bool{int(first.Month()): true}
		fallthrough
	default:
		r.numbers["BYMONTHDAY"] = map[int]bool{first.Day(): true}
	}
	return r, nil
}

// addPart reports whether one value of a rule part is valid and supported.
func (r *rule) addPart(name, value string) bool {
	n, err := strconv.Atoi(value)
	switch name {
	case "":
	case "FREQ":
		r.frequency = value
	case "UNTIL":
		r.until = value
	case "INTERVAL":
		r.interval = n
		return n > 0 && n < 10_000
	case "COUNT":
		r.count = max(n, 0)
		return n > 0 || n == -1 // some programs write -1 for no limit
	case "WKST":
		r.weekStart = parseWeekday(value)
		return r.weekStart >= 0
	case "BYDAY":
		cut := max(len(value)-2, 0)
		n, err = strconv.Atoi(value[:cut])
		r.weekdays[ordinalWeekday{n, parseWeekday(value[cut:])}] = true
		return parseWeekday(value[cut:]) >= 0 && (cut == 0 || err == nil)
	case "BYMONTH", "BYMONTHDAY", "BYYEARDAY", "BYSETPOS":
		if r.numbers[name] == nil {
			r.numbers[name] = map[int]bool{}
		}
		r.numbers[name][n] = true
		return err == nil && n != 0
	case "BYHOUR":
		return err == nil && n == r.first.Hour()
	case "BYMINUTE":
		return err == nil && n == r.first.Minute()
	case "BYSECOND":
		return err == nil && n == r.first.Second()
	default:
		return strings.HasPrefix(name, "X-")
	}
	return true
}

// findPeriod returns the first day of the nth day, week, month or year of the rule.
func (r *rule) findPeriod(n int) time.Time {
	switch r.frequency {
	case "DAILY":
		return r.first.AddDate(0, 0, n)
	case "WEEKLY":
		return r.first.AddDate(0, 0, 7*n-(int(r.first.Weekday())-r.weekStart+7)%7)
	case "MONTHLY":
		return r.first.AddDate(0, n, 1-r.first.Day())
	}
	return r.first.AddDate(n, 1-int(r.first.Month()), 1-r.first.Day())
}

// selectsPosition reports whether a rule part is absent, or names a position from either end.
func (r *rule) selectsPosition(part string, position, length int) bool {
	set := r.numbers[part]
	return set == nil || set[position] || set[position-length-1]
}

func (r *rule) selectsDay(t time.Time) bool {
	year, month, position := t.Date()
	if !r.selectsPosition("BYMONTH", int(month), 12) {
		return false
	}
	length, yearLength := time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day(), time.Date(year, 12, 31, 0, 0, 0, 0, time.UTC).YearDay()
	if !r.selectsPosition("BYMONTHDAY", position, length) || !r.selectsPosition("BYYEARDAY", t.YearDay(), yearLength) {
		return false
	}
	if r.frequency == "YEARLY" && r.numbers["BYMONTH"] == nil {
		position, length = t.YearDay(), yearLength
	}
	hasOrdinal := func(n int) bool { return r.weekdays[ordinalWeekday{n, int(t.Weekday())}] }
	return len(r.weekdays) == 0 || hasOrdinal(0) || hasOrdinal((position+6)/7) || hasOrdinal(-1-(length-position)/7)
}

// listTimes returns the occurrences after the first that are between from and to. It ignores UNTIL,
// and subtracts each step from the budget.
func (r *rule) listTimes(from, to time.Time, budget *int) (times []time.Time, _ error) {
	for n, count := 0, 1; !r.findPeriod(n).After(to); n += r.interval {
		if *budget--; *budget < 0 {
			return nil, errTooComplex
		}
		end := r.findPeriod(n + 1)
		if r.count == 0 && end.Before(from) {
			continue
		}
		var days []time.Time
		for t := r.findPeriod(n); t.Before(end); t = t.Add(day) {
			if *budget--; r.selectsDay(t) {
				days = append(days, t)
			}
		}
		for i, t := range days {
			if !t.After(r.first) || !r.selectsPosition("BYSETPOS", i+1, len(days)) {
				continue
			}
			if count++; t.After(to) || r.count > 0 && count > r.count {
				return times, nil
			}
			if !t.Before(from) {
				times = append(times, t)
			}
		}
	}
	return times, nil
}
