package removal

import (
	"cmp"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
)

const (
	maxSides = 200
	sideAge  = 7 * 24 * time.Hour
)

// Side is what one side of a partition knew about the room when the partition healed.
type Side struct {
	// Region is the hash of the region that was cut off. IsSite reports whether this is that region's
	// side, rather than that of all others.
	Region string
	IsSite bool
	// SinceMs is not later than the start of the cut, and UntilMs not earlier than its end.
	SinceMs, UntilMs int64

	// The rules that those must pass who entered the other side.
	Lobby, Locked, AdmitsColleagues bool

	// FirstEpoch is that of the side's current or next meeting, and Running whether it has begun.
	FirstEpoch int64
	Running    bool
}

// Covers reports whether an admission was made during the cut, on either side.
func (s Side) Covers(a credential.Admission) bool { return s.SinceMs <= a.AtMs && a.AtMs <= s.UntilMs }

// Admitted reports whether this side made an admission during the cut.
func (s Side) Admitted(a credential.Admission) bool {
	return s.Covers(a) && (a.Region == s.Region) == s.IsSite
}

// IsOutsider reports whether an admission was not to this side's meeting: the other side made it, or the
// meeting began only during the cut. A site's meeting yields, and so is not asked about the second.
func (s Side) IsOutsider(a credential.Admission) bool {
	if a.AtMs != 0 && a.AtMs < s.SinceMs {
		return !s.IsSite && s.Running && s.FirstEpoch >= s.SinceMs
	}
	return s.Covers(a) && !s.Admitted(a)
}

// HasSameCut reports whether both belong to one partition.
func (s Side) HasSameCut(other Side) bool {
	return s.Region == other.Region && s.SinceMs == other.SinceMs
}

// join returns the stricter of two reports of one side.
func (s Side) join(other Side) Side {
	s.AdmitsColleagues = (s.Lobby || other.Lobby) && (s.AdmitsColleagues || !s.Lobby) && (other.AdmitsColleagues || !other.Lobby)
	s.Lobby, s.Locked, s.UntilMs = s.Lobby || other.Lobby, s.Locked || other.Locked, max(s.UntilMs, other.UntilMs)
	s.Running = s.Running && s.FirstEpoch >= other.FirstEpoch || other.Running && other.FirstEpoch >= s.FirstEpoch
	s.FirstEpoch = max(s.FirstEpoch, other.FirstEpoch)
	return s
}

func (l List) findSide(s Side) int {
	return slices.IndexFunc(l.sides, func(known Side) bool { return known.HasSameCut(s) && known.IsSite == s.IsSite })
}

// AddSide adds a side, or makes the known report of it at least as strict.
func (l *List) AddSide(s Side) {
	if i := l.findSide(s); i >= 0 {
		l.sides[i] = l.sides[i].join(s)
	} else {
		l.sides = append(l.sides, s.join(s))
	}
}

// HasSide reports whether AddSide would change nothing but the end of the cut.
func (l List) HasSide(s Side) bool {
	i := l.findSide(s)
	s.UntilMs = 0
	return i >= 0 && l.sides[i].join(s) == l.sides[i]
}

// ListSides returns the sides, which the caller must not change.
func (l List) ListSides() []Side { return l.sides }

// ListMissingSides returns the sides of another list that this one lacks. It leaves out those that Format
// may have dropped.
func (l List) ListMissingSides(other List, now time.Time) (missing []Side) {
	for _, s := range other.sides {
		if !l.HasSide(s) && !s.isExpired(now) && !l.IsForgotten(s.UntilMs) {
			missing = append(missing, s)
		}
	}
	return missing
}

func (s Side) isExpired(now time.Time) bool { return now.Sub(time.UnixMilli(s.UntilMs)) > sideAge }

// pruneSides applies the bounds. The tokens from before the end of an expired side have expired too.
func (l *List) pruneSides(now time.Time) []Side {
	sides := slices.DeleteFunc(slices.Clone(l.sides), func(s Side) bool { return s.isExpired(now) })
	slices.SortStableFunc(sides, func(a, b Side) int { return cmp.Compare(a.UntilMs, b.UntilMs) })
	excess := max(0, len(sides)-maxSides)
	if excess > 0 {
		l.forgottenMs = max(l.forgottenMs, sides[excess-1].UntilMs)
	}
	return sides[excess:]
}
