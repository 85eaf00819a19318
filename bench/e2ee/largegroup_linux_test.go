package e2ee

import (
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// runLargeGroup fails if a joiner gets no keys, or if any member loses its leaf.
func runLargeGroup(t *testing.T, members, rounds int) *largeGroupResult {
	suite.Require(t, suite.E2EE)
	r := must.Get(measureLargeGroup(t.Context(), &Command{LargeGroup: members, Rounds: rounds, Server: lab.Binary(t)}, t.Logf))(t)
	if r.Alarms != 0 {
		t.Errorf("%d alarms", r.Alarms)
	}
	t.Log("\n" + r.Text())
	return r
}

// Row N11.
func TestJoinOrLeaveAmong200SendsEachMemberAtMost6kB(t *testing.T) {
	r := runLargeGroup(t, 200, 3)
	for _, bytes := range append(r.JoinBytes, r.LeaveBytes...) {
		if bytes < 500 || bytes > 6000 {
			t.Errorf("bytes per member: joins %v, leaves %v", r.JoinBytes, r.LeaveBytes)
		}
	}
}

// Row N11.
func TestThreeSleepersAmong400DoNotRestartTheGroup(t *testing.T) { runLargeGroup(t, 400, 1) }
