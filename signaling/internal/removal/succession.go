package removal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
)

// MaxSuccessions bounds the persons whose Succession a room keeps.
const MaxSuccessions = 4000

const (
	successionPrefix = "tokens:"
	// allPersons stands for the persons whose Succession did not fit.
	allPersons = "*"
)

// Succession says which of a person's rejoin tokens are valid, and what they grant. Each token has a
// serial number, which is greater than those of its predecessors.
type Succession struct {
	// Oldest is the serial number of the newest token that the client has acknowledged or used. All
	// earlier ones have ended.
	Oldest int64
	// Links is the latest generation of the room's links at whose start the person was in the meeting.
	Links int64
	// Holder and Role replace those of the tokens before RoleSince, a serial number. They are empty until
	// a host changes the role.
	Holder, Role string
	RoleSince    int64
	// AtMs is the time of the latest change.
	AtMs int64
}

// join returns what two reports say together, in whichever order they arrive.
func (s Succession) join(other Succession) Succession {
	if cmp.Or(cmp.Compare(other.RoleSince, s.RoleSince), cmp.Compare(other.Holder, s.Holder)) > 0 {
		s.Holder, s.Role, s.RoleSince = other.Holder, other.Role, other.RoleSince
	}
	s.Oldest, s.Links, s.AtMs = max(s.Oldest, other.Oldest), max(s.Links, other.Links), max(s.AtMs, other.AtMs)
	return s
}

// AddSuccession joins a report with what the list knows of the person.
func (l *List) AddSuccession(person string, s Succession) {
	if l.successions == nil {
		l.successions = map[string]Succession{}
	}
	l.successions[person] = l.successions[person].join(s)
}

// FindSuccession reports false for a person without a record. The result then ends every token that a
// dropped record could have ended.
func (l List) FindSuccession(person string) (Succession, bool) {
	if s, ok := l.successions[person]; ok {
		return s, true
	}
	return Succession{Oldest: l.successions[allPersons].Oldest}, false
}

// FormatSuccession returns the entry of a report. It can be appended to the result of List.Format.
func FormatSuccession(person string, s Succession) string {
	return fmt.Sprintf("%s%d:%s:%s%s:%s:%s:%d:%d:%d", detailPrefix, s.AtMs, Stayed, successionPrefix, person, s.Holder, s.Role, s.Links, s.RoleSince, s.Oldest)
}

// parseSuccession also reads the records of missed tokens that release 1.2.0 has stored.
func parseSuccession(r Record) (person string, s Succession, ok bool) {
	fields := strings.Split(r.Key, ":")
	switch {
	case r.Cause != Stayed:
		return "", s, false
	case len(fields) == 5 && strings.HasPrefix(r.Key, stayedPrefix):
		s.RoleSince = r.AtMs
	case len(fields) != 7 || !strings.HasPrefix(r.Key, successionPrefix):
		return "", s, false
	}
	s.Holder, s.Role, s.AtMs = fields[2], fields[3], r.AtMs
	for i, text := range fields[4:] {
		number, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return "", s, false
		}
		*[...]*int64{&s.Links, &s.RoleSince, &s.Oldest}[i] = number
	}
	return fields[1], s, true
}

// formatSuccessions returns the entries within the bounds, from the oldest to the newest.
func (l List) formatSuccessions(now time.Time) (entries []string) {
	persons := slices.DeleteFunc(slices.Collect(maps.Keys(l.successions)), func(person string) bool {
		return person == allPersons || l.successions[person].isExpired(now)
	})
	slices.SortFunc(persons, func(a, b string) int {
		return cmp.Or(cmp.Compare(l.successions[a].AtMs, l.successions[b].AtMs), cmp.Compare(a, b))
	})
	excess, dropped := max(0, len(persons)-MaxSuccessions), l.successions[allPersons]
	for _, person := range persons[:excess] {
		dropped = dropped.join(Succession{Oldest: l.successions[person].Oldest, AtMs: now.UnixMilli()})
	}
	if !dropped.isExpired(now) {
		entries = append(entries, FormatSuccession(allPersons, dropped))
	}
	for _, person := range persons[excess:] {
		entries = append(entries, FormatSuccession(person, l.successions[person]))
	}
	return entries
}

// isExpired reports whether all the tokens that the record concerns have expired.
func (s Succession) isExpired(now time.Time) bool { return now.Sub(time.UnixMilli(s.AtMs)) > tokenAge }
