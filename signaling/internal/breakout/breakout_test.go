package breakout

import (
	"testing"
	"time"
)

func TestAssignmentSurvivesVisitToMain(t *testing.T) {
	var s Set
	id := s.Add("one")
	s.Assign("ann", id)
	s.Assign("ann", Main)
	s.Assign("bob", "closed")
	for holder, want := range map[string]string{"ann": id, "bob": Main, "cy": Main} {
		if got := s.Assignment(holder); got != want {
			t.Errorf("Assignment(%s) = %q, want %q", holder, got, want)
		}
	}
}

func TestCloseAllDoesNotReuseIDs(t *testing.T) {
	var s Set
	first := s.Add("one")
	s.Assign("ann", first)
	s.SetDeadline(time.UnixMilli(5000))
	s.Describe().Rooms[0].Name = "changed in a copy"
	if got := s.Describe(); !s.Active() || got.EndsAt != 5000 || got.Rooms[0].Name != "one" {
		t.Errorf("open: %+v", got)
	}
	s.CloseAll()
	if got := s.Describe(); s.Active() || got.EndsAt != 0 || s.Exists(first) || !s.Exists(Main) {
		t.Errorf("closed: %+v", got)
	}
	if second := s.Add("two"); second == first || s.Assignment("ann") != Main {
		t.Errorf("reopened: id %q, assignment %q", second, s.Assignment("ann"))
	}
}
