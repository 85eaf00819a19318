package directory

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/placement"
)

func TestAttendanceDecidesBeforeTheInstance(t *testing.T) {
	for _, want := range []struct{ olderAttended, newerAttended, olderSurvives bool }{
		{true, false, true}, {true, true, false}, {false, false, false}, {false, true, false},
	} {
		simulate(t, func(t *testing.T, c *testCluster) {
			c.a.atBranch.Store(true)
			c.a.attended.Store(want.olderAttended)
			c.b.attended.Store(want.newerAttended)
			c.a.cut.Store(true)
			<-time.After(10 * time.Second)
			c.a.own("room", 10, 1)
			c.b.own("room", 20, 1)
			<-time.After(2 * attendanceInterval)
			c.a.cut.Store(false)
			<-time.After(10 * time.Second)
			if c.a.Running("room") != want.olderSurvives || c.b.Running("room") == want.olderSurvives {
				t.Errorf("%+v: running: a %v, b %v", want, c.a.Running("room"), c.b.Running("room"))
			}
			c.c.wantLocate("room", map[bool]*testNode{true: c.a, false: c.b}[want.olderSurvives].id, nil)
		})
	}
}

// Whatever each side knows, exactly one yields. A release without attendance compares only instances.
func TestExactlyOneMeetingYields(t *testing.T) {
	for _, first := range []attendance{"", attended, deserted} {
		for _, second := range []attendance{"", attended, deserted} {
			older, newer := announcement{Instance: 1, Attendance: first}, announcement{Instance: 2, Attendance: second}
			if older.yieldsTo(newer) == newer.yieldsTo(older) || (first == "" || second == "") && newer.yieldsTo(older) {
				t.Errorf("%q and %q: the older yields: %v, the newer: %v", first, second, older.yieldsTo(newer), newer.yieldsTo(older))
			}
		}
	}
}

func TestDelegatedPlacement(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.delegate.Store(new(c.b.Assign))
		c.a.noDatabase.Store(true) // so that only the delegate can have written the row
		c.a.wantLocate("own", "a", nil)
		if err := c.a.Claim(t.Context(), "own"); err != nil || c.a.Stats().Placed != 1 {
			t.Errorf("claim: %v; %+v", err, c.a.Stats())
		}
		c.c.wantLocate("own", "a", nil)
		c.b.wantLocate("other", "b", nil)
		if err := c.a.Claim(t.Context(), "other"); !errors.Is(err, ErrNotOwner) {
			t.Errorf("claim of a room that is reserved for the delegate: %v", err)
		}
		for _, n := range c.nodes {
			n.sessions.Store(60)
		}
		c.a.wantLocate("other", "b", nil)
		c.a.wantLocate("new", "", placement.ErrOverloaded)
	})
}

func TestPlacementOutlastsItsDelegate(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.delegate.Store(new(func(context.Context, Assignment) (AssignmentResult, error) {
			return AssignmentResult{}, errors.New("no answer")
		}))
		c.a.wantLocate("room", "a", nil)
		c.wantRows("room@a")
	})
}
