package placement

import (
	"maps"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// DetourLifetime is how long a room avoids a node that its clients could not reach.
const DetourLifetime = 10 * time.Minute

// Detours remembers which nodes the clients of a room could not reach, so that they get another one
// when they rejoin. The zero value is ready for concurrent use.
type Detours struct {
	mu      sync.Mutex
	addedAt map[detour]time.Time
}

type detour struct {
	room string
	node node.ID
}

// Add makes a room avoid a node.
func (d *Detours) Add(room string, id node.ID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.addedAt == nil {
		d.addedAt = map[detour]time.Time{}
	}
	now := time.Now()
	maps.DeleteFunc(d.addedAt, func(_ detour, at time.Time) bool { return now.Sub(at) >= DetourLifetime })
	d.addedAt[detour{room, id}] = now
}

// Avoids reports whether a room should use other nodes than this one. d may be nil.
func (d *Detours) Avoids(room string, id node.ID) bool {
	if d == nil {
		return false
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	return time.Since(d.addedAt[detour{room, id}]) < DetourLifetime
}
