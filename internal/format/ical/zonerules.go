package ical

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// listedYears bounds the changes that a VTIMEZONE lists one by one.
	listedYears = 10
	// checkedYears is for how much longer a rule must hold. Dates and weekdays repeat after 28 years.
	checkedYears = 28
)

// listEndlessObservances returns the changes in the zone of start. Package time does not expose a
// zone's rule, so it is inferred from them. Without one, the list ends at horizon.
func listEndlessObservances(start, horizon time.Time) []observance {
	end := horizon.AddDate(checkedYears, 0, 0)
	all := listObservances(start, end)
	if n := len(all); n >= 2 && all[n-2].onset.AddDate(1, 0, 0).After(end) {
		first, firstRule := findYearlyRule(all, n-2)
		second, secondRule := findYearlyRule(all, n-1)
		if last := max(first, second); all[last].onset.Before(horizon) {
			// One rule may hold for longer. Both begin with the last irregular change behind them.
			if last == second {
				firstRule, secondRule = secondRule, firstRule
			}
			all[last].rule, all[last-1].rule = firstRule, secondRule
			return all[:last+1]
		}
	}
	return slices.DeleteFunc(all, func(o observance) bool { return !o.onset.Before(horizon) })
}

// findYearlyRule returns the earliest of every second change up to all[i] from which one rule yields the rest.
func findYearlyRule(all []observance, i int) (first int, rule string) {
	rules := listYearlyRules(all[i].onset)
	for ; i >= 2 && all[i].followsYearly(all[i-2]); i -= 2 {
		shared := slices.DeleteFunc(listYearlyRules(all[i-2].onset), func(r string) bool { return !slices.Contains(rules, r) })
		if len(shared) == 0 {
			break
		}
		rules = shared
	}
	return i, rules[0]
}

// followsYearly reports whether a change repeats another in the next year, at the same time of day.
func (o observance) followsYearly(previous observance) bool {
	return o.kind == previous.kind && o.from == previous.from && o.to == previous.to &&
		o.onset.Year() == previous.onset.Year()+1 && o.onset.Format(time.TimeOnly) == previous.onset.Format(time.TimeOnly)
}

// listYearlyRules returns the rules that select a date by its weekday, the most widely supported first.
func listYearlyRules(date time.Time) (rules []string) {
	year, month, monthDay := date.Date()
	weekday := strings.ToUpper(date.Weekday().String()[:2])
	inMonth, monthLength := fmt.Sprintf("FREQ=YEARLY;BYMONTH=%d", month), time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()
	if monthDay+7 > monthLength {
		rules = append(rules, inMonth+";BYDAY=-1"+weekday)
	}
	rules = append(rules, fmt.Sprintf("%s;BYDAY=%d%s", inMonth, (monthDay+6)/7, weekday))
	addWeeks := func(part string, position, lowest, highest int) {
		for n := max(position-6, lowest); n <= min(position, highest-6); n++ {
			rules = append(rules, fmt.Sprintf("%s=%d,%d,%d,%d,%d,%d,%d;BYDAY=%s", part, n, n+1, n+2, n+3, n+4, n+5, n+6, weekday))
		}
	}
	addWeeks(inMonth+";BYMONTHDAY", monthDay, 1, monthLength)
	// A week that crosses the end of a month counts from the end of the year, which a leap day does not shift.
	addWeeks("FREQ=YEARLY;BYYEARDAY", date.YearDay()-time.Date(year, 12, 31, 0, 0, 0, 0, time.UTC).YearDay()-1, -365, -1)
	return rules
}
