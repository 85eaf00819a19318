package replica

import "slices"

// allRelayed ends a list of unreached participants who all have a pair through the owner's TURN server. They
// follow a takeover with an ICE restart. No participant has this ID.
const allRelayed = "(all relayed)"

// listUnreached returns the list for a standby's reply.
func listUnreached(s Standby) []string {
	unreached := s.Unreached()
	if len(unreached) > 0 && s.ReachesAll() {
		return append(unreached, allRelayed)
	}
	return unreached
}

// isRecoverable reports whether every participant would follow the first standby, at once or with an ICE restart.
func (s *succession) isRecoverable() bool {
	return s.followable() || len(s.followers) > 0 && slices.Contains(s.followers[0].unreached, allRelayed)
}
