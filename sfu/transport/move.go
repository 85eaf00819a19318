package transport

import "github.com/sotto-edge/sotto/internal/net/udp"

// MoveSessions moves established sessions to another Mux on the same port. No other goroutine may use
// either Mux meanwhile. It returns the paths whose addresses have changed their owner; Neighbours is
// not notified.
func MoveSessions(sessions []*Session, to *Mux) (paths []udp.Path) {
	for _, s := range sessions {
		from := s.mux
		if from.fanOut != nil {
			from.fanOut.Flush() // its batch refers to the session's flows
		}
		for i := range s.paths {
			if a := s.paths[i].addr; s.paths[i].used && from.rows[a.Way][a.Remote] == s {
				delete(from.rows[a.Way], a.Remote)
				to.rows[a.Way][a.Remote] = s
				paths = append(paths, a)
			}
		}
		from.cached.session = nil
		if s.unsettled {
			from.unsettled--
			to.unsettled++
		}
		from.timers.remove(s)
		delete(from.sessions, s.id)
		s.mux, to.sessions[s.id] = to, s
		to.timers.set(s, s.deadline)
	}
	return paths
}
