package live

import (
	"maps"
	"slices"
	"sync"
	"time"
)

const (
	// stopLifetime outlasts the resumeWindow, in which a host's client tries to continue its stream.
	stopLifetime = 2 * resumeWindow
	// awaitedLifetime outlasts the intervals at which that client asks for the status or tries again.
	awaitedLifetime = 20 * time.Second
)

// Mark is what a node remembers of a room's latest stream. A connector forgets its streams when it
// restarts, and a host's client then continues its own. Marks let a stop prevent that.
type Mark struct {
	ID, Destination string // empty if the room's stream was stopped before this node saw it
	Stopped         bool

	at          time.Time
	announcedID string // of the last Query.Started
	announcedAt time.Time
}

// marks holds the Mark of each room. The zero value is ready, and safe for concurrent use.
type marks struct {
	mu    sync.Mutex
	rooms map[string]Mark
}

// update changes a room's mark, which is zero if there is none, and restarts its lifetime if change
// returns true.
func (m *marks) update(room string, change func(*Mark) bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.rooms == nil {
		m.rooms = map[string]Mark{}
	}
	if mark := m.rooms[room]; change(&mark) {
		mark.at = time.Now()
		m.rooms[room] = mark
	}
}

// recordStream records a stream that runs or is being continued, unless the room's stream was stopped.
func (m *marks) recordStream(room, id, destination string) {
	m.update(room, func(mark *Mark) bool {
		if !mark.Stopped {
			mark.ID, mark.Destination = id, destination
		}
		return !mark.Stopped
	})
}

// apply applies a query, and returns the room's marks before a stop: at most one.
func (m *marks) apply(q Query) (found []Mark) {
	m.update(q.Room, func(mark *Mark) bool {
		if q.Started != nil {
			*mark = *q.Started
			mark.announcedID, mark.announcedAt = mark.ID, time.Now()
		} else if mark.Stopped || time.Since(mark.at) < awaitedLifetime {
			found = append(found, *mark)
		}
		mark.Stopped = mark.Stopped || q.Stop
		return q.Stop || q.Started != nil
	})
	return found
}

// listNewest returns the ID of the room's last new stream, for as long as a client may try to continue
// an earlier one: at most one.
func (m *marks) listNewest(room string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if mark := m.rooms[room]; time.Since(mark.announcedAt) < stopLifetime {
		return []string{mark.announcedID}
	}
	return nil
}

// isSuperseded reports whether the results of listNewest name only other streams.
func isSuperseded(id string, newest []string) bool {
	return id != "" && len(newest) > 0 && !slices.Contains(newest, id)
}

func (m *marks) dropExpired() {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.rooms, func(_ string, mark Mark) bool { return time.Since(mark.at) > stopLifetime })
}
