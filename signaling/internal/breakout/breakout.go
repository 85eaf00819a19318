// Package breakout holds the breakouts of one room: their names, the assignments that hosts have
// made, and the time at which they close.
//
// Assignments are keyed by the holder id of a rejoin token, so they survive a rejoin. The state is
// plain data; the caller runs the timer and does the locking.
package breakout

import (
	"slices"
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// Main is the id of the main room, in which every participant starts.
const Main = ""

// Set is the open breakouts. The zero value has none.
type Set struct {
	rooms    []wire.Breakout // without members
	lastID   int             // ids are never reused
	assigned map[string]string
	endsAt   time.Time
}

// Active reports whether any breakout is open.
func (s *Set) Active() bool { return len(s.rooms) > 0 }

// Add opens a breakout and returns its id.
func (s *Set) Add(name string) string {
	s.lastID++
	id := "b" + strconv.Itoa(s.lastID)
	s.rooms = append(s.rooms, wire.Breakout{ID: id, Name: name})
	return id
}

// Exists reports whether id is the main room or an open breakout.
func (s *Set) Exists(id string) bool {
	return id == Main || slices.ContainsFunc(s.rooms, func(b wire.Breakout) bool { return b.ID == id })
}

// Assign records the breakout that a holder may return to. Assigning Main keeps the assignment: a
// visit to the main room does not end it.
func (s *Set) Assign(holder, id string) {
	if id == Main {
		return
	}
	if s.assigned == nil {
		s.assigned = map[string]string{}
	}
	s.assigned[holder] = id
}

// Unassign ends a holder's assignment.
func (s *Set) Unassign(holder string) { delete(s.assigned, holder) }

// Assignment returns the open breakout that a holder is assigned to, or Main.
func (s *Set) Assignment(holder string) string {
	if id := s.assigned[holder]; s.Exists(id) {
		return id
	}
	return Main
}

// SetDeadline records when the breakouts close. The zero time means that a host closes them.
func (s *Set) SetDeadline(t time.Time) { s.endsAt = t }

// CloseAll removes all breakouts, the assignments and the deadline.
func (s *Set) CloseAll() { *s = Set{lastID: s.lastID} }

// Describe returns a copy of the state for clients, without members.
func (s *Set) Describe() wire.BreakoutState {
	state := wire.BreakoutState{Rooms: slices.Clone(s.rooms)}
	if !s.endsAt.IsZero() {
		state.EndsAt = s.endsAt.UnixMilli()
	}
	return state
}
