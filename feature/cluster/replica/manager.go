package replica

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/cadence"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// Manager plays this node's three roles: owner, standby and witness.
type Manager struct {
	cfg      Config
	self     node.ID
	peers    *peers
	standbys *standbys
	witness  *witness
	counters counters

	draining    atomic.Bool
	suspended   atomic.Bool
	suspensions atomic.Uint64 // calls of Suspend; incremented after suspended is set
	moving      chan struct{} // semaphore

	ctx   context.Context // ends when Run's does
	stop  context.CancelFunc
	tasks sync.WaitGroup

	mu       sync.Mutex
	stopped  bool
	owners   map[string]*owner
	expected map[string]inheritance // meetings that are being activated
	withheld map[string]Ownership   // meetings that ended here during Suspend, for Resume to report
}

// inheritance is what a new owner takes over from the previous one.
type inheritance struct {
	id       termID
	standbys []node.ID
	pause    time.Duration // before the first checkpoint
}

// New returns a Manager. The caller must call Run.
func New(cfg Config) (*Manager, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	m := &Manager{
		cfg: cfg, self: cfg.Members.Self().ID, witness: &witness{terms: map[termID]*ballot{}},
		moving: make(chan struct{}, concurrentMoves), owners: map[string]*owner{}, expected: map[string]inheritance{},
		withheld: map[string]Ownership{},
	}
	m.ctx, m.stop = context.WithCancel(context.Background())
	m.standbys = &standbys{m: m, rooms: map[string]*standby{}}
	m.peers = &peers{
		cfg: &m.cfg, counters: &m.counters, handle: m.handle, changed: m.wakeOwners,
		dialing: map[node.ID]bool{}, outbound: map[node.ID]*conn{}, inbound: map[node.ID]*conn{},
	}
	return m, nil
}

// Run replicates until the context ends. Meetings that have a hot standby are then left to it, the
// others stay here, and the copies of other nodes' meetings are closed.
func (m *Manager) Run(ctx context.Context) error {
	var connections sync.WaitGroup
	connections.Go(func() { m.peers.run(m.ctx) })
	for cadence.Await(ctx, orphanTimeout/10) {
		m.standbys.expire(time.Now())
		m.witness.expire(time.Now())
	}
	m.mu.Lock()
	m.stopped = true
	m.mu.Unlock()
	m.stop()
	connections.Wait()
	m.tasks.Wait()
	for _, s := range m.standbys.list() {
		m.standbys.removeIf(s.ownership.Room, func(*standby) bool { return true })
	}
	return nil
}

func (m *Manager) handle(from *conn, request *message) *message {
	switch request.Kind {
	case kindRegister:
		return m.witness.register(from, request)
	case kindEvict:
		return m.witness.evict(from.peer, request)
	case kindTakeover:
		return m.witness.takeover(from, request)
	case kindRetire:
		return m.witness.retire(from, request)
	}
	return m.standbys.handle(m.ctx, from, request)
}

// Prepare is called before a meeting starts on this node. It removes any copy of an earlier meeting
// in the room, and reports false if that meeting is still running or being taken over.
func (m *Manager) Prepare(room string) bool {
	free := true
	m.standbys.removeIf(room, func(s *standby) bool {
		free = s.term == nil && s.from.closed()
		return free
	})
	return free
}

// Open starts to replicate a meeting that was created or activated on this node. When it returns,
// the standbys' candidates are set for the first offer.
func (m *Manager) Open(ctx context.Context, meeting Meeting) {
	room := meeting.Room()
	o := &owner{
		m: m, meeting: meeting, log: m.cfg.Log.With("room", room), wake: make(chan struct{}, 1), done: make(chan struct{}),
		id: termID{Room: room, Instance: newInstance(), Generation: 1},
	}
	if m.cfg.IsCutOff != nil && m.cfg.IsCutOff() {
		o.id.Instance = lowerInstance(o.id.Instance)
	}
	m.mu.Lock()
	if inherited, ok := m.expected[room]; ok {
		o.id, o.succession.inherited, o.succession.home.hasArrived = inherited.id, inherited.standbys, true
		o.firstPause = inherited.pause
	}
	m.mu.Unlock()
	o.adopt(ctx, o.succession.choose(m, meeting))
	o.publish()

	m.mu.Lock()
	if m.stopped {
		m.mu.Unlock()
		o.release(ctx)
		return
	}
	defer m.mu.Unlock()
	previous := m.owners[room]
	if previous != nil {
		m.cfg.Changed(previous.status.Load().Ownership, false)
	}
	m.owners[room] = o
	delete(m.withheld, room)
	m.cfg.Changed(o.status.Load().Ownership, true)
	m.tasks.Go(func() { o.run(m.ctx, previous) })
}

// newInstance returns the time in microseconds, followed by ten random bits.
func newInstance() uint64 { return uint64(time.Now().UnixMicro())<<10 | rand.Uint64N(1<<10) }

// lowerInstance returns the instance of a meeting that starts during a cut. It is below that of any meeting
// on the side of the database, including one that has started in an earlier cut.
func lowerInstance(instance uint64) uint64 { return (1<<62 - instance) / 4 }

// expect tells Open what the meeting that is being activated inherits, until done is called.
func (m *Manager) expect(id termID, standbys []node.ID, pause time.Duration) (done func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.expected[id.Room] = inheritance{id, standbys, pause}
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.expected, id.Room)
	}
}

// remove forgets a meeting that has ended here, or goes on at next.
func (m *Manager) remove(o *owner, next node.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.owners[o.id.Room] != o {
		return
	}
	delete(m.owners, o.id.Room)
	last := o.status.Load().Ownership
	last.Owner = next
	if m.suspended.Load() && next == m.self { // the next process may have the meeting
		m.withheld[last.Room] = last
	} else {
		m.cfg.Changed(last, false)
	}
}

func (m *Manager) owner(room string) *owner {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.owners[room]
}

// compareOwner checks another node's request for a room against this node's meeting in it, if any.
func (m *Manager) compareOwner(request *message) status {
	o := m.owner(request.Term.Room)
	if o == nil {
		return statusOK
	}
	own := o.status.Load()
	switch {
	case own.Instance != request.Term.Instance: // the directory decides between the two
		return statusRefused
	case own.Generation > request.Term.Generation:
		return statusSuperseded
	}
	// The meeting was taken from this node, which has not noticed yet.
	o.abandon(errSuperseded)
	return statusOK
}

func (m *Manager) wakeOwners() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, o := range m.owners {
		notify(o.wake)
	}
}

// Lookup returns the owner of a room, if this node is the owner or a standby.
func (m *Manager) Lookup(room string) (Ownership, bool) {
	if s, ok := m.Status(room); ok {
		return s.Ownership, true
	}
	return m.standbys.lookup(room)
}

// Status describes the meeting in a room, if this node owns it.
func (m *Manager) Status(room string) (Status, bool) {
	if o := m.owner(room); o != nil {
		return *o.status.Load(), true
	}
	return Status{}, false
}

func (m *Manager) statuses() []Status {
	m.mu.Lock()
	defer m.mu.Unlock()
	out := make([]Status, 0, len(m.owners))
	for _, o := range m.owners {
		out = append(out, *o.status.Load())
	}
	return out
}

// Owned lists the meetings of this node.
func (m *Manager) Owned() []Ownership {
	var out []Ownership
	for _, s := range m.statuses() {
		out = append(out, s.Ownership)
	}
	return out
}

// Abandon gives up this node's meeting in a room, because another one has precedence.
func (m *Manager) Abandon(room string) {
	if o := m.owner(room); o != nil {
		o.abandon(errDuplicate)
	}
}

// SetDraining starts or stops moving this node's meetings to their standbys.
func (m *Manager) SetDraining(on bool) {
	m.draining.Store(on)
	m.wakeOwners()
}

// Suspend ends all terms of this node's meetings, so that the end of this process causes no
// takeover. The standbys keep answering ICE checks.
func (m *Manager) Suspend(ctx context.Context) error {
	m.suspended.Store(true)
	suspension := m.suspensions.Add(1)
	m.wakeOwners()
	for {
		idle := true
		for _, s := range m.statuses() {
			idle = idle && s.idle && s.suspension == suspension
		}
		if idle {
			return nil
		}
		if !run.Sleep(ctx, time.Millisecond) {
			m.Resume()
			return ctx.Err()
		}
	}
}

// Resume undoes Suspend, and reports the meetings that have ended since.
func (m *Manager) Resume() {
	m.mu.Lock()
	m.suspended.Store(false)
	for _, ended := range m.withheld {
		m.cfg.Changed(ended, false)
	}
	clear(m.withheld)
	m.mu.Unlock()
	m.wakeOwners()
}
