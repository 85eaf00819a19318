package bridge

const (
	// limitSteps is about the number of steps in which a limit reaches all groups.
	limitSteps = 32
	// relaxTicks is the number of ticks with spare time after which the limit goes back one step.
	relaxTicks = 10
	// minAudibleGroups is the number of groups that keep a talker under any load. They cost a fraction
	// of a core, so an overload that remains has another cause.
	minAudibleGroups = 16
)

// talkerLimit saves CPU time by allowing the newest groups fewer talkers. It first reduces one group
// after another to a single talker, and then to none.
type talkerLimit struct {
	reductions int // each group takes up to two
	spareTicks int
}

// adjust takes the argument of Hub.AdjustTalkers.
func (l *talkerLimit) adjust(groups, direction int) {
	step := max(1, groups/limitSteps)
	switch {
	case direction < 0:
		l.reductions, l.spareTicks = l.reductions+step, 0
	case direction > 0:
		if l.spareTicks = (l.spareTicks + 1) % relaxTicks; l.spareTicks == 0 {
			l.reductions -= step
		}
	}
	l.reductions = max(0, min(l.reductions, groups+max(0, groups-minAudibleGroups)))
}

// countAllowed returns the number of talkers of a group, of which newer groups are younger.
func (l *talkerLimit) countAllowed(groups, newer int) int {
	switch {
	case l.reductions <= newer:
		return maxTalkers
	case l.reductions <= groups+newer:
		return 1
	}
	return 0
}
