package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/format/plain"
)

const (
	testRoom  = "room"
	testLease = 100
)

// simulation runs real Managers with one simulated meeting, in a synctest bubble. It fails the test
// when an index is used twice, or when a new owner lacks an event that clients have seen.
type simulation struct {
	t   *testing.T
	net *network
	ids []node.ID
	db  *fakeDatabase // unreachable until a test connects it

	mu        sync.Mutex
	nodes     map[node.ID]*process
	states    map[node.ID]node.State
	changed   chan struct{}
	used      map[int]node.ID // SRTP indices
	seen      int             // events that clients have received
	owners    map[uint64]node.ID
	announced map[node.ID]bool // the last report of Config.Changed
	meetings  []*fakeMeeting
	refusing  map[node.ID]bool
	detoured  []node.ID
	unreached []string
	relayed   bool // the unreached have a pair through the owner's TURN server
	refreshed []string
	failing   map[string]bool // "freeze", "decode" or "activate"
	gateDelay time.Duration   // how long SetStandbys waits for requests in progress
	body      func(events int) string
}

type process struct {
	*Manager
	sim  *simulation
	id   node.ID
	dead bool // guarded by sim.mu
	stop func()
}

func simulate(t *testing.T, nodes int, test func(*simulation)) {
	synctest.Test(t, func(t *testing.T) {
		s := &simulation{
			t: t, net: newNetwork(), nodes: map[node.ID]*process{}, states: map[node.ID]node.State{}, changed: make(chan struct{}),
			used: map[int]node.ID{}, owners: map[uint64]node.ID{}, announced: map[node.ID]bool{}, refusing: map[node.ID]bool{},
		}
		s.db = newFakeDatabase()
		for i := range nodes {
			s.ids = append(s.ids, node.ID(rune('a'+i)))
		}
		for _, id := range s.ids {
			s.start(id)
		}
		defer func() {
			for _, id := range s.ids {
				s.kill(id)
			}
		}()
		time.Sleep(time.Second)
		s.nodes["a"].open(state{})
		s.run(100 * time.Millisecond)
		test(s)
	})
}

func (s *simulation) start(id node.ID) {
	p := &process{sim: s, id: id}
	s.setState(id, node.Alive)
	var err error
	p.Manager, err = New(Config{
		Members: p, Listener: s.net.listen(id), Import: p.importCopy, Database: databaseClient{s.db, id},
		Dial: func(ctx context.Context, to node.ID) (net.Conn, error) { return s.net.dial(ctx, id, to) },
		Rank: func(string) []node.Info { return p.List() },
		IsDetoured: func(_ string, id node.ID) bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			return slices.Contains(s.detoured, id)
		},
		Changed: func(o Ownership, owned bool) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.announced[id] = owned
			if other := s.owners[o.Generation]; owned && other != "" {
				s.t.Errorf("generation %d is owned by %s and by %s", o.Generation, other, id)
			} else if owned {
				s.owners[o.Generation] = id
			}
		},
	})
	if err != nil {
		s.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = p.Run(ctx) })
	p.stop = func() { cancel(); running.Wait() }
	s.nodes[id] = p
	s.db.change(func() { s.db.running[id] = p.Manager })
}

func (s *simulation) kill(id node.ID) {
	p := s.nodes[id]
	s.mu.Lock()
	p.dead = true
	s.mu.Unlock()
	s.db.change(func() { delete(s.db.running, id) })
	s.net.kill(id)
	p.stop()
}

func (s *simulation) setState(id node.ID, state node.State) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.states[id] = state
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *simulation) drain(id node.ID) {
	s.setState(id, node.Draining)
	s.nodes[id].SetDraining(true)
}

func (s *simulation) isolate(id node.ID, cut bool) {
	for _, other := range s.ids {
		s.net.setCut(id, other, cut)
	}
}

// run lets every copy of the meeting that believes itself live send packets and events.
func (s *simulation) run(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		s.mu.Lock()
		for _, m := range s.meetings {
			m.step()
		}
		s.mu.Unlock()
		time.Sleep(50 * time.Millisecond)
	}
	synctest.Wait()
}

func (s *simulation) live() (out []*fakeMeeting) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range s.meetings {
		if !m.over && !m.p.dead {
			out = append(out, m)
		}
	}
	return out
}

func (s *simulation) isAnnounced(id node.ID) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.announced[id]
}

// want checks that the meeting runs only on the owner, delivers its events, and has that hot standby.
func (s *simulation) want(owner, standby node.ID) {
	s.t.Helper()
	s.run(100 * time.Millisecond)
	live := s.live()
	if len(live) != 1 || live[0].p.id != owner {
		s.t.Fatalf("the meeting runs on %v, want %s", live, owner)
	}
	s.mu.Lock()
	m, seen := *live[0], s.seen
	s.mu.Unlock()
	if m.Events != seen || m.Next >= m.limit {
		s.t.Errorf("stalled: %d of %d events delivered, index %d, limit %d", seen, m.Events, m.Next, m.limit)
	}
	if status, _ := s.nodes[owner].Status(testRoom); status.Standby != standby {
		s.t.Errorf("the hot standby is %q, want %q", status.Standby, standby)
	}
}

func (p *process) Self() node.Info {
	info, _ := p.Get(p.id)
	return info
}

func (p *process) Get(id node.ID) (node.Info, bool) {
	p.sim.mu.Lock()
	defer p.sim.mu.Unlock()
	return node.Info{ID: id, State: p.sim.states[id]}, true
}

func (p *process) List() (out []node.Info) {
	for _, id := range p.sim.ids {
		info, _ := p.Get(id)
		out = append(out, info)
	}
	return out
}

func (p *process) Changed() <-chan struct{} {
	p.sim.mu.Lock()
	defer p.sim.mu.Unlock()
	return p.sim.changed
}

// state is the content of a checkpoint.
type state struct {
	Next, Events int
	ICEOnly      bool
	Body         string // of simulation.body, if it is set
}

func (p *process) open(from state) {
	m := &fakeMeeting{state: from, p: p, limit: math.MaxInt, done: make(chan struct{}), pending: make(chan struct{}, 1)}
	p.sim.mu.Lock()
	p.sim.meetings = append(p.sim.meetings, m)
	if from.Events < p.sim.seen {
		p.sim.t.Errorf("%s starts with %d events, and clients have seen %d", p.id, from.Events, p.sim.seen)
	}
	p.sim.mu.Unlock()
	p.Open(context.Background(), m)
}

// fakeMeeting is guarded by the simulation's lock.
type fakeMeeting struct {
	state
	p             *process
	limit         int
	held, over    bool
	silenced      bool
	standbys      []node.ID
	done, pending chan struct{}
}

func (m *fakeMeeting) String() string { return string(m.p.id) }

func (m *fakeMeeting) step() {
	if m.over || m.p.dead {
		return
	}
	for range 2 {
		if m.Next < m.limit {
			if other := m.p.sim.used[m.Next]; other != "" {
				m.p.sim.t.Errorf("index %d was used by %s and by %s", m.Next, other, m.p.id)
			}
			m.p.sim.used[m.Next] = m.p.id
			m.Next++
		}
	}
	if m.Events++; m.held {
		notify(m.pending)
	} else {
		m.deliver(m.Events)
	}
}

func (m *fakeMeeting) deliver(events int) {
	if !m.silenced && !m.p.dead {
		m.p.sim.seen = max(m.p.sim.seen, events)
	}
}

func (m *fakeMeeting) locked(f func()) {
	m.p.sim.mu.Lock()
	defer m.p.sim.mu.Unlock()
	f()
}

func (m *fakeMeeting) end() {
	if !m.over {
		m.over = true
		close(m.done)
	}
}

func (m *fakeMeeting) Room() string             { return testRoom }
func (m *fakeMeeting) Done() <-chan struct{}    { return m.done }
func (m *fakeMeeting) Movable() bool            { return true }
func (m *fakeMeeting) Pending() <-chan struct{} { return m.pending }
func (m *fakeMeeting) Hold()                    { m.locked(func() { m.held = true }) }
func (m *fakeMeeting) Abandon()                 { m.locked(func() { m.silenced = true; m.end() }) }

func (m *fakeMeeting) Release(context.Context) error {
	m.locked(func() { m.held, m.limit = false, math.MaxInt; m.deliver(m.Events) })
	return nil
}

func (m *fakeMeeting) SetStandbys(_ context.Context, list []node.Info) error {
	var delay time.Duration
	m.locked(func() { delay = m.p.sim.gateDelay })
	time.Sleep(delay)
	m.locked(func() {
		m.standbys = nil
		for _, info := range list {
			m.standbys = append(m.standbys, info.ID)
		}
	})
	return nil
}

func (m *fakeMeeting) RefreshStandby(_ context.Context, unreached []string) (int, error) {
	m.locked(func() { m.p.sim.refreshed = append(m.p.sim.refreshed, unreached...) })
	return 0, nil
}

func (m *fakeMeeting) Export(_ context.Context, mode Mode) (c Checkpoint, err error) {
	m.locked(func() {
		if m.over {
			err = ErrMeetingGone
			return
		}
		if mode == Freeze && m.p.sim.failing["freeze"] {
			m.end()
			err = errors.New("the checkpoint is too large")
			return
		}
		snapshot := fakeCheckpoint{m, m.state}
		if body := m.p.sim.body; body != nil {
			snapshot.Body = body(m.Events)
		}
		switch snapshot.ICEOnly = mode == ICEOnly; mode {
		case Copy:
			snapshot.Next += testLease
			m.limit = min(m.limit, snapshot.Next)
		case Freeze:
			m.end()
		}
		c = snapshot
	})
	return c, err
}

type fakeCheckpoint struct {
	m *fakeMeeting
	state
}

func (c fakeCheckpoint) Full() []byte {
	b, _ := json.Marshal(c.state)
	return b
}
func (c fakeCheckpoint) Parts() []plain.Part { return []plain.Part{{Owner: plain.Owner{Kind: 1}}} }
func (c fakeCheckpoint) ICE() []byte         { return []byte(`{"ICEOnly":true}`) }
func (c fakeCheckpoint) ICEDigest() [32]byte { return [32]byte{1} }
func (c fakeCheckpoint) Sessions() int       { return 2 }

func (c fakeCheckpoint) Commit(context.Context) error {
	c.m.locked(func() {
		if c.m.deliver(c.Events); !c.ICEOnly {
			c.m.limit = c.Next
		}
	})
	return nil
}

type fakeStandby struct {
	p *process
	state
}

func (p *process) importCopy(ctx context.Context, checkpoint []byte) (Standby, error) {
	s := &fakeStandby{p: p}
	return s, s.Update(ctx, checkpoint)
}

func (s *fakeStandby) Update(_ context.Context, checkpoint []byte) error {
	s.p.sim.mu.Lock()
	defer s.p.sim.mu.Unlock()
	if s.p.sim.refusing[s.p.id] || s.p.sim.failing["decode"] && !slices.Equal(checkpoint, fakeCheckpoint{}.ICE()) {
		return errors.New("unknown version")
	}
	s.state = state{}
	err := json.Unmarshal(checkpoint, &s.state)
	if s.Body != "" && s.Body != s.p.sim.body(s.Events) {
		s.p.sim.t.Errorf("%s has another state than the checkpoint of event %d", s.p.id, s.Events)
	}
	return err
}

func (s *fakeStandby) Unreached() []string {
	s.p.sim.mu.Lock()
	defer s.p.sim.mu.Unlock()
	return slices.Clone(s.p.sim.unreached)
}

func (s *fakeStandby) ReachesAll() bool {
	s.p.sim.mu.Lock()
	defer s.p.sim.mu.Unlock()
	return s.p.sim.relayed
}

func (s *fakeStandby) Activate(context.Context) error {
	if s.ICEOnly {
		err := fmt.Errorf("%s activates an ICE-only copy", s.p.id)
		s.p.sim.t.Error(err)
		return err
	}
	s.p.sim.mu.Lock()
	failing := s.p.sim.failing["activate"]
	s.p.sim.mu.Unlock()
	if failing {
		return errors.New("the server is shutting down")
	}
	s.p.open(s.state)
	return nil
}

func (s *fakeStandby) Close() error { return nil }
