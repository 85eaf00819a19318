package dependency

import (
	"maps"
	"sync"
)

// Group tracks services that administrators add, change and remove while the process runs.
type Group struct {
	set *Set

	mu       sync.Mutex
	trackers map[string]*Tracker
}

// NewGroup returns an empty Group.
func (s *Set) NewGroup() *Group { return &Group{set: s, trackers: map[string]*Tracker{}} }

// Replace makes the group track exactly these services. A key must change with the settings of its
// service, which is then probed again.
func (g *Group) Replace(services map[string]Service) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for key, service := range services { // first, so that a changed service keeps its outcomes
		if g.trackers[key] == nil {
			g.trackers[key] = g.set.Track(service)
		}
	}
	maps.DeleteFunc(g.trackers, func(key string, t *Tracker) bool {
		_, kept := services[key]
		if !kept {
			t.Remove()
		}
		return !kept
	})
}

// Find returns the Tracker of a key, or nil.
func (g *Group) Find(key string) *Tracker {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.trackers[key]
}
