package directory

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// takeoverGrace is how long a meeting's successor has to announce itself after the previous owner
// has handed the meeting over, restarted or disconnected.
const takeoverGrace = 2 * time.Second

// claim is the latest announcement of one node about one room.
type claim struct {
	announcement
	node    node.ID
	expires time.Time // zero while the state is stateOwned
}

// outranks reports whether a claim has precedence: that of the meeting that prevails, then its later generation.
func (c claim) outranks(other claim) bool {
	if c.Instance == other.Instance {
		return c.Generation > other.Generation
	}
	return other.yieldsTo(c.announcement)
}

type peer struct {
	connected      bool
	disconnectedAt time.Time
	silence        time.Duration // that preceded disconnectedAt
}

type watcher struct {
	owner  node.ID
	cancel context.CancelFunc
}

// table holds the announcements of all nodes, this one included.
type table struct {
	self      node.ID
	createdAt time.Time
	changed   run.Bell

	mu          sync.Mutex
	claims      map[string][]claim // by room; at most one per node
	peers       map[node.ID]peer
	watchers    map[string]map[*watcher]struct{} // by room
	subscribers map[*queue]struct{}
}

func newTable(self node.ID) *table {
	return &table{
		self: self, createdAt: time.Now(), claims: map[string][]claim{}, peers: map[node.ID]peer{},
		watchers: map[string]map[*watcher]struct{}{}, subscribers: map[*queue]struct{}{},
	}
}

// lookup returns the announced owner of a room, errPending or ErrNoMeeting.
func (t *table) lookup(room string) (node.ID, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.findOwner(room)
}

func (t *table) findOwner(room string) (node.ID, error) {
	var best claim
	err := ErrNoMeeting
	for _, c := range t.claims[room] {
		switch {
		case c.State == stateOwned && (c.node == t.self || t.peers[c.node].connected):
			if best.node == "" || c.outranks(best) {
				best = c
			}
		case c.State == stateOwned, c.State == stateMoved && time.Now().Before(c.expires):
			err = errPending
		}
	}
	if best.node != "" {
		return best.node, nil
	}
	return "", err
}

// endedRecently reports whether the owner of an instance has just announced its end.
func (t *table) endedRecently(room string, instance int64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.claims[room], func(c claim) bool { return c.State == stateEnded && rowInstance(c.Instance) == instance })
}

// put records an announcement and reports whether it was current. The lock is held.
func (t *table) put(from node.ID, a announcement) bool {
	claims, c := t.claims[a.Room], claim{announcement: a, node: from}
	if a.State != stateOwned {
		c.expires = time.Now().Add(takeoverGrace)
		if from == t.self && slices.ContainsFunc(claims, func(old claim) bool {
			return old.node == from && old.State == stateOwned && old.Instance != a.Instance
		}) {
			return false // the end of one meeting, reported after the start of the next
		}
	}
	t.claims[a.Room] = append(slices.DeleteFunc(claims, func(old claim) bool {
		if old.node == t.self && old.State == stateOwned { // ends only through applyOwn
			return from == t.self
		}
		return old.node == from || old.Instance == a.Instance && old.Generation < a.Generation
	}), c)
	if owner, err := t.findOwner(a.Room); err == nil {
		for w := range t.watchers[a.Room] {
			if w.owner != owner {
				w.cancel()
			}
		}
	}
	t.changed.Ring()
	return true
}

// applyOwn records and publishes an announcement of this node, and reports whether it was current.
func (t *table) applyOwn(a announcement) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.publishOwn(a)
}

// publishOwn is applyOwn with the lock held.
func (t *table) publishOwn(a announcement) bool {
	if !t.put(t.self, a) {
		return false
	}
	for q := range t.subscribers {
		q.push(a)
	}
	return true
}

// applyPeer records announcements of another node.
func (t *table) applyPeer(from node.ID, all []announcement) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, a := range all {
		t.put(from, a)
	}
}

// findConflict returns this node's meeting in a room if a connected node runs another meeting
// there, and whether that one prevails.
func (t *table) findConflict(room string) (own announcement, lost, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	claims := t.claims[room]
	i := slices.IndexFunc(claims, func(c claim) bool { return c.node == t.self && c.State == stateOwned })
	if i < 0 {
		return own, false, false
	}
	own = claims[i].announcement
	for _, c := range claims {
		if c.State == stateOwned && t.peers[c.node].connected && c.Instance != own.Instance {
			lost, ok = lost || own.yieldsTo(c.announcement), true
		}
	}
	return own, lost, ok
}

// connect replaces the claims of a node with its snapshot. A meeting that is missing from it may be
// in the middle of a takeover, if the node has restarted.
func (t *table) connect(id node.ID, snapshot []announcement) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, claims := range t.claims {
		for i, c := range claims {
			if c.node == id && c.State == stateOwned {
				claims[i].State, claims[i].expires = stateMoved, time.Now().Add(takeoverGrace)
			}
		}
	}
	t.peers[id] = peer{connected: true}
	for _, a := range snapshot {
		t.put(id, a)
	}
	t.changed.Ring()
}

// disconnect marks a node as unreachable. Its claims remain, so that its rooms wait for a successor.
func (t *table) disconnect(id node.ID, silence time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.peers[id] = peer{disconnectedAt: time.Now(), silence: silence}
	for _, watchers := range t.watchers {
		for w := range watchers {
			if w.owner == id {
				w.cancel()
			}
		}
	}
	t.changed.Ring()
}

// expire removes outdated claims and those of dead nodes. It returns the number of meetings that
// each dead node still owned.
func (t *table) expire(dead func(node.ID) bool) map[node.ID]int {
	t.mu.Lock()
	defer t.mu.Unlock()
	now, lost := time.Now(), map[node.ID]int{}
	for room, claims := range t.claims {
		claims = slices.DeleteFunc(claims, func(c claim) bool {
			if c.State != stateOwned {
				return now.After(c.expires)
			}
			if p := t.peers[c.node]; c.node == t.self || p.connected || now.Sub(p.disconnectedAt) < takeoverGrace || !dead(c.node) {
				return false
			}
			lost[c.node]++
			return true
		})
		if t.claims[room] = claims; len(claims) == 0 {
			delete(t.claims, room)
		}
	}
	t.changed.Ring()
	return lost
}

func (t *table) connected(id node.ID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.peers[id].connected
}

// disconnectedAt returns when a node was last connected; for one that never was, when this node
// started.
func (t *table) disconnectedAt(id node.ID) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	if p, ok := t.peers[id]; ok {
		return p.disconnectedAt
	}
	return t.createdAt
}

// recentlyConnected reports whether a node is connected or was within takeoverGrace.
func (t *table) recentlyConnected(id node.ID) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.peers[id]
	return p.connected || time.Since(p.disconnectedAt) < takeoverGrace
}

func (t *table) connectedPeers() []node.ID {
	t.mu.Lock()
	defer t.mu.Unlock()
	var ids []node.ID
	for id, p := range t.peers {
		if p.connected {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

func (t *table) countRooms() (n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for room := range t.claims {
		if _, err := t.findOwner(room); err == nil {
			n++
		}
	}
	return n
}

func (t *table) watch(ctx context.Context, room string, owner node.ID) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	w := &watcher{owner, cancel}
	t.mu.Lock()
	defer t.mu.Unlock()
	if current, err := t.findOwner(room); err == nil && current != owner || !t.peers[owner].connected {
		cancel()
	}
	if t.watchers[room] == nil {
		t.watchers[room] = map[*watcher]struct{}{}
	}
	t.watchers[room][w] = struct{}{}
	return ctx, func() {
		cancel()
		t.mu.Lock()
		defer t.mu.Unlock()
		if delete(t.watchers[room], w); len(t.watchers[room]) == 0 {
			delete(t.watchers, room)
		}
	}
}

// subscribe returns a queue that holds this node's claims and receives their changes.
func (t *table) subscribe() (q *queue, unsubscribe func()) {
	q = newQueue()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, claims := range t.claims {
		for _, c := range claims {
			if c.node == t.self {
				q.push(c.announcement)
			}
		}
	}
	t.subscribers[q] = struct{}{}
	return q, func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.subscribers, q)
	}
}
