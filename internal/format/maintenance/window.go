// Package maintenance parses weekly maintenance windows.
package maintenance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Window is a period on some days of each week. The zero value is never open.
type Window struct {
	days       [7]bool // on which it opens, by time.Weekday
	start, end int     // minutes after midnight; an end that is not after the start is on the next day
	zone       *time.Location
}

var errSyntax = errors.New(`want [DAYS] HH:MM-HH:MM [ZONE], such as "Sat,Sun 02:00-04:00 Asia/Tokyo"`)

// Parse reads a window such as "Mon-Wed,Sat 23:00-01:00 Asia/Tokyo". The defaults are every day and
// UTC. Empty text is a window that is never open.
func Parse(text string) (w Window, err error) {
	fields := strings.Fields(text)
	if len(fields) == 0 {
		return w, nil
	}
	days, zone := "Sun-Sat", "UTC"
	if !strings.Contains(fields[0], ":") {
		days, fields = fields[0], fields[1:]
	}
	if len(fields) == 2 {
		zone = fields[1]
	} else if len(fields) != 1 {
		return w, errSyntax
	}
	from, to, _ := strings.Cut(fields[0], "-")
	start, startErr := time.Parse("15:04", from)
	end, endErr := time.Parse("15:04", to)
	if startErr != nil || endErr != nil || !w.addDays(days) {
		return Window{}, errSyntax
	}
	w.start, w.end = countMinutes(start), countMinutes(end)
	if w.zone, err = time.LoadLocation(zone); err != nil {
		return Window{}, fmt.Errorf("unknown time zone %q", zone)
	}
	return w, nil
}

func (w *Window) addDays(list string) bool {
	names := []string{"sun", "mon", "tue", "wed", "thu", "fri", "sat"}
	for item := range strings.SplitSeq(strings.ToLower(list), ",") {
		from, to, isRange := strings.Cut(item, "-")
		if !isRange {
			to = from
		}
		first, last := slices.Index(names, from), slices.Index(names, to)
		if first < 0 || last < 0 {
			return false
		}
		for i := range (last-first+7)%7 + 1 {
			w.days[(first+i)%7] = true
		}
	}
	return true
}

func countMinutes(t time.Time) int { return t.Hour()*60 + t.Minute() }

// Contains reports whether the window is open at t.
func (w Window) Contains(t time.Time) bool {
	if w.zone == nil {
		return false
	}
	t = t.In(w.zone)
	day, minute := t.Weekday(), countMinutes(t)
	if w.start < w.end {
		return w.days[day] && minute >= w.start && minute < w.end
	}
	return w.days[day] && minute >= w.start || w.days[(day+6)%7] && minute < w.end
}
