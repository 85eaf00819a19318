package removal

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	restrictionPrefix = "during:"
	maxRestrictions   = 500
	// lastingAge exceeds the lifetime of every host token.
	lastingAge = 401 * 24 * time.Hour
)

// The values of Restriction.Epoch that are not those of a meeting.
const (
	Lifted  int64 = 0
	Lasting int64 = math.MaxInt64
)

// The names of restrictions. Every other name is the ID of a host token.
const (
	// Newcomers makes newcomers wait.
	Newcomers = "newcomers"
	// Lock names the meeting during which the room was last locked, and when. It refuses nobody by itself.
	Lock = "lock"
	// AfterStage makes all who have only the link wait, because a viewer has learned the room's ID. It never expires.
	AfterStage = "stage"
	// HiddenHistory keeps the earlier chat from those who join.
	HiddenHistory = "history"
	// EndedBroadcast keeps out the viewers and streams that have no keys.
	EndedBroadcast = "broadcast"
	// StoppedCaptions keeps clients from resuming the captions connector.
	StoppedCaptions = "captions"
	// ClosedLinks keeps new viewers from the viewer links that were issued until its time.
	ClosedLinks = "closed-links"
	// RevokedLinks keeps all viewers from those links.
	RevokedLinks = "revoked-links"
)

// Restriction is what a removal means for a link that others have too. It holds during the meeting
// that includes its epoch.
type Restriction struct {
	Epoch int64
	AtMs  int64
}

// Restrict adds a restriction. Of two with one name, the later one prevails.
func (l *List) Restrict(name string, r Restriction) {
	if old, ok := l.restrictions[name]; ok && cmp.Or(cmp.Compare(r.AtMs, old.AtMs), cmp.Compare(r.Epoch, old.Epoch)) <= 0 {
		return
	}
	if l.restrictions == nil {
		l.restrictions = map[string]Restriction{}
	}
	l.restrictions[name] = r
}

// ReplaceRestriction adds a restriction that prevails over the present one of that name.
func (l *List) ReplaceRestriction(name string, epoch int64, now time.Time) {
	l.Restrict(name, Restriction{epoch, max(now.UnixMilli(), l.restrictions[name].AtMs+1)})
}

// ScreensAfterStage reports whether the restriction AfterStage is in force.
func (l List) ScreensAfterStage() bool { return l.restrictions[AfterStage].Epoch == Lasting }

// FindRestriction returns the zero value if there is none.
func (l List) FindRestriction(name string) Restriction { return l.restrictions[name] }

// HasRestrictions reports whether FindRestriction can find anything.
func (l List) HasRestrictions() bool { return len(l.restrictions) > 0 }

// WasAbsentAt reports whether a person who was admitted at a time was admitted before a restriction, and not in the
// meeting when it was added.
func (l List) WasAbsentAt(r Restriction, person string, sinceMs int64) bool {
	return sinceMs <= r.AtMs && l.records[StayedKey(person)].AtMs < r.AtMs
}

func parseRestriction(r Record) (name string, _ Restriction, ok bool) {
	rest, ok := strings.CutPrefix(r.Key, restrictionPrefix)
	number, name, _ := strings.Cut(rest, ":")
	epoch, err := strconv.ParseInt(number, 10, 64)
	return name, Restriction{epoch, r.AtMs}, ok && err == nil && r.Cause == Stayed
}

// formatRestrictions returns the entries within the bounds. The lasting ones are dropped last.
func (l List) formatRestrictions(now time.Time) (entries []string) {
	for _, name := range slices.SortedFunc(maps.Keys(l.restrictions), func(a, b string) int {
		return cmp.Or(cmp.Compare(l.restrictions[b].Epoch, l.restrictions[a].Epoch), cmp.Compare(l.restrictions[b].AtMs, l.restrictions[a].AtMs), cmp.Compare(a, b))
	}) {
		r := l.restrictions[name]
		age := now.Sub(time.UnixMilli(r.AtMs))
		isCurrent := age <= MaxAge || r.Epoch == Lasting && (age <= lastingAge || name == AfterStage)
		if isCurrent && (len(entries) < maxRestrictions || slices.Contains([]string{Newcomers, Lock, AfterStage, HiddenHistory, EndedBroadcast, StoppedCaptions, ClosedLinks, RevokedLinks}, name)) {
			entries = append(entries, detailPrefix+strconv.FormatInt(r.AtMs, 10)+":"+string(Stayed)+":"+restrictionPrefix+strconv.FormatInt(r.Epoch, 10)+":"+name)
		}
	}
	return entries
}
