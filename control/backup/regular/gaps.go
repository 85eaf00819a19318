package regular

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

const (
	// maxGaps bounds Status.Gaps, which the nodes of a cluster exchange every few seconds.
	maxGaps = 64
	// endOfTime ends the last gap. It is in the year 9999.
	endOfTime = 253402300799
)

// gap is an open interval, in Unix seconds, in which a Keeper has made no backup.
type gap struct{ after, before int64 }

// gaps are sorted and disjoint. They outlast a check, because a destination may show a forgotten backup only
// later, as a rotated disk does. Once there are any, the last one reaches endOfTime.
type gaps []gap

// parseGaps returns none for an invalid text.
func parseGaps(text string) (list gaps) {
	for field := range strings.FieldsSeq(text) {
		var g gap
		if _, err := fmt.Sscanf(field, "%d/%d", &g.after, &g.before); err != nil {
			return nil
		}
		list = append(list, g)
	}
	return list
}

func (list gaps) format() string {
	fields := make([]string, len(list))
	for i, g := range list {
		fields[i] = fmt.Sprintf("%d/%d", g.after, g.before)
	}
	return strings.Join(fields, " ")
}

// find returns the index of the gap that contains a time, or -1.
func (list gaps) find(t time.Time) int {
	return slices.IndexFunc(list, func(g gap) bool { return g.after < t.Unix() && t.Unix() < g.before })
}

// split removes the time of a backup from the gaps. The part before it remains only if it is longer than ignored.
func (list gaps) split(t time.Time, ignored time.Duration) gaps {
	i := list.find(t)
	if i < 0 {
		return list
	}
	parts := gaps{{list[i].after, t.Unix()}, {t.Unix(), list[i].before}}
	if t.Sub(time.Unix(list[i].after, 0)) <= ignored {
		parts = parts[1:]
	}
	list = slices.Concat(list[:i], parts, list[i+1:])
	return list[max(0, len(list)-maxGaps):]
}
