package e2ee

import (
	"maps"
	"time"

	"github.com/sotto-edge/sotto/internal/e2eeformat"
)

// removalGrace is how long a participant that has left the roster may still have a leaf.
const removalGrace = 15 * time.Second

// A rosterWatch checks the members of the group against the roster that the application sees.
type rosterWatch struct {
	present           map[string]bool
	leftAt            map[string]time.Time
	departed          map[string]bool // known to have left the meeting, not just the room
	services          map[string]bool // ever listed as a connector or a broadcast
	breakoutsOpen     bool
	breakoutsClosedAt time.Time
}

func (w *rosterWatch) update(participants []string, breakoutsOpen bool, now time.Time) {
	present := make(map[string]bool, len(participants))
	for _, id := range participants {
		present[id] = true
	}
	if w.leftAt == nil {
		w.leftAt = map[string]time.Time{}
	}
	for id := range w.present {
		if !present[id] {
			w.leftAt[id] = now
		}
	}
	maps.DeleteFunc(w.leftAt, func(_ string, at time.Time) bool { return now.Sub(at) > removalGrace })
	if w.breakoutsOpen && !breakoutsOpen {
		w.breakoutsClosedAt = now
	}
	w.present, w.breakoutsOpen = present, breakoutsOpen
}

func (w *rosterWatch) noteDeparture(participant string) {
	if w.departed == nil {
		w.departed = map[string]bool{}
	}
	w.departed[participant] = true
}

func (w *rosterWatch) noteService(participant string) {
	if w.services == nil {
		w.services = map[string]bool{}
	}
	w.services[participant] = true
}

// accountsFor reports whether a member may hold the keys. Applications do not show the entry of a
// service as a person, so it never accounts for an ordinary member.
func (w *rosterWatch) accountsFor(c e2eeformat.Credential, now time.Time) bool {
	return (c.Connector != "" || !w.services[c.Participant]) && w.knows(c.Participant, now)
}

// knows reports whether a participant is accounted for. While there are breakout rooms the roster
// covers only one of them, so every participant is that has not departed.
func (w *rosterWatch) knows(participant string, now time.Time) bool {
	if w.present[participant] || now.Sub(w.leftAt[participant]) <= removalGrace {
		return true
	}
	return !w.departed[participant] && (w.breakoutsOpen || now.Sub(w.breakoutsClosedAt) <= removalGrace)
}
