package directory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/placement"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, Domain) }

// testCluster connects directories through pipes. Gossip reports every node as alive.
type testCluster struct {
	t       *testing.T
	db      *store.Store
	changed run.Bell
	a, b, c *testNode

	mu    sync.Mutex
	nodes map[node.ID]*testNode
}

type testNode struct {
	*Directory
	id      node.ID
	cluster *testCluster
	accepts chan net.Conn
	closed  chan struct{}
	stop    func()

	sessions        atomic.Int64
	cut, noDatabase atomic.Bool
	running         sync.Map // room to Ownership

	atBranch, attended atomic.Bool
	delegate           atomic.Pointer[func(context.Context, Assignment) (AssignmentResult, error)]
}

func startCluster(t *testing.T, e storetest.Engine) *testCluster {
	c := &testCluster{t: t, db: storetest.Open(t, e.Fresh(t), Domain), nodes: map[node.ID]*testNode{}}
	c.a, c.b, c.c = c.startNode("a"), c.startNode("b"), c.startNode("c")
	for _, n := range []*testNode{c.a, c.b, c.c} {
		for len(n.Peers()) < 2 {
			<-time.After(10 * time.Millisecond)
		}
	}
	return c
}

// simulate runs a test on three nodes in simulated time.
func simulate(t *testing.T, test func(*testing.T, *testCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, storetest.SQLite)
		<-time.After(5 * time.Second)
		test(t, c)
	})
}

func (c *testCluster) startNode(id node.ID) *testNode {
	n := &testNode{id: id, cluster: c, accepts: make(chan net.Conn), closed: make(chan struct{})}
	c.mu.Lock()
	c.nodes[id] = n
	c.mu.Unlock()
	c.changed.Ring()
	n.Directory = New(Config{
		Members: testMembers{n}, Meetings: n, Database: n, Placer: &placement.Placer{}, Dial: n.dial, Listener: n, Log: slog.New(slog.DiscardHandler),
		IsAttended: func(string) bool { return n.attended.Load() },
		FindDelegate: func() func(context.Context, Assignment) (AssignmentResult, error) {
			if ask := n.delegate.Load(); ask != nil {
				return *ask
			}
			return nil
		},
	})
	tasks := run.NewGroup(context.Background())
	tasks.Go("directory", n.Run)
	n.stop = func() { _ = tasks.Stop() }
	c.t.Cleanup(n.stop)
	return n
}

type testMembers struct{ *testNode }

func (m testMembers) Self() node.Info {
	return node.Info{ID: m.id, Region: map[bool]string{true: "branch"}[m.atBranch.Load()], State: node.Alive, Load: node.Load{Sessions: int(m.sessions.Load()), MaxSessions: 100}}
}

func (m testMembers) List() (all []node.Info) {
	m.cluster.mu.Lock()
	defer m.cluster.mu.Unlock()
	for _, n := range m.cluster.nodes {
		all = append(all, testMembers{n}.Self())
	}
	return all
}

func (m testMembers) Changed() <-chan struct{} { return m.cluster.changed.Wait() }

// lossyConn discards what is written while either node is cut off.
type lossyConn struct {
	net.Conn
	from, to *testNode
	lost     bool
}

func (c *lossyConn) Write(p []byte) (int, error) {
	if c.lost = c.lost || c.from.cut.Load() || c.to.cut.Load(); c.lost {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

func (n *testNode) dial(ctx context.Context, id node.ID) (net.Conn, error) {
	n.cluster.mu.Lock()
	to := n.cluster.nodes[id]
	n.cluster.mu.Unlock()
	near, far := net.Pipe()
	select {
	case to.accepts <- &lossyConn{Conn: far, from: to, to: n}:
		return near, nil
	case <-to.closed:
		return nil, net.ErrClosed
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (n *testNode) Accept() (net.Conn, error) {
	select {
	case conn := <-n.accepts:
		return conn, nil
	case <-n.closed:
		return nil, net.ErrClosed
	}
}

func (n *testNode) Close() error    { close(n.closed); return nil }
func (n *testNode) Addr() net.Addr  { return nil }
func (n *testNode) Available() bool { return !n.noDatabase.Load() }

func (n *testNode) View(ctx context.Context, f func(*store.Tx) error) error {
	if !n.Available() {
		return store.ErrUnavailable
	}
	return n.cluster.db.View(ctx, f)
}

func (n *testNode) Poll(ctx context.Context, f func(*store.Tx) error) error { return n.View(ctx, f) }

func (n *testNode) Update(ctx context.Context, f func(*store.Tx) error) error {
	if !n.Available() {
		return store.ErrUnavailable
	}
	return n.cluster.db.Update(ctx, f)
}

func (n *testNode) Running(room string) bool {
	_, ok := n.running.Load(room)
	return ok
}

func (n *testNode) Abandon(room string) { n.release(room, "") }

func (n *testNode) own(room string, instance, generation uint64) {
	o := Ownership{room, instance, generation, n.id}
	n.running.Store(room, o)
	n.Directory.Update(o, true)
}

// release ends a meeting if next is the node itself, and otherwise hands it over.
func (n *testNode) release(room string, next node.ID) {
	if v, ok := n.running.LoadAndDelete(room); ok {
		o := v.(Ownership)
		o.Owner = next
		n.Directory.Update(o, false)
	}
}

// start starts a meeting as signaling does, and lets the other nodes learn of it.
func (n *testNode) start(room string, instance uint64) {
	n.cluster.t.Helper()
	if err := n.Claim(n.cluster.t.Context(), room); err != nil {
		n.cluster.t.Fatalf("Claim on %s: %v", n.id, err)
	}
	n.own(room, instance, 1)
	synctest.Wait()
}

func (n *testNode) wantLocate(room string, want node.ID, wantErr error) {
	n.cluster.t.Helper()
	if got, err := n.Locate(n.cluster.t.Context(), room); got != want || !errors.Is(err, wantErr) {
		n.cluster.t.Errorf("Locate on %s = %q, %v; want %q, %v", n.id, got, err, want, wantErr)
	}
}

func (c *testCluster) wantRows(want ...string) {
	c.t.Helper()
	var got []string
	err := c.db.View(c.t.Context(), func(tx *store.Tx) error {
		rows, err := store.All(tx, listRows, []any{store.Micros(time.Now().Add(time.Hour))}, scanRow)
		got = nil
		for _, r := range rows {
			got = append(got, r.room+"@"+string(r.node))
		}
		return err
	})
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		c.t.Errorf("rows = %v, %v; want %v", got, err, want)
	}
}

func (c *testCluster) stopDatabase(stopped bool) {
	for _, n := range []*testNode{c.a, c.b, c.c} {
		n.noDatabase.Store(stopped)
	}
}

func TestConcurrentPlacementsAgree(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		c := startCluster(t, e)
		for i := range 5 {
			room, owners := fmt.Sprint("room", i), make([]node.ID, 6)
			var calls sync.WaitGroup
			for j := range owners {
				calls.Go(func() { owners[j], _ = []*testNode{c.a, c.b, c.c}[j%3].Locate(t.Context(), room) })
			}
			calls.Wait()
			if len(slices.Compact(slices.Clone(owners))) != 1 || owners[0] == "" {
				t.Fatalf("owners of %s = %q", room, owners)
			}
			for id, n := range c.nodes {
				if err := n.Claim(t.Context(), room); (err == nil) != (id == owners[0]) || err != nil && !errors.Is(err, ErrNotOwner) {
					t.Errorf("Claim on %s with owner %s: %v", id, owners[0], err)
				}
			}
		}
	})
}

func TestLookupWaitsForTakeoverWithoutDatabase(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		lost, cancel := c.c.Watch(t.Context(), "room", "a")
		defer cancel()
		c.stopDatabase(true)
		c.c.wantLocate("room", "a", nil)
		c.c.wantLocate("other", "", store.ErrUnavailable)
		c.a.stop()
		synctest.Wait()
		if lost.Err() == nil || !c.c.HasMeeting("room") {
			t.Errorf("after the owner's exit: watch %v, HasMeeting %v", lost.Err(), c.c.HasMeeting("room"))
		}
		time.AfterFunc(time.Second, func() { c.b.own("room", 10, 2) })
		c.c.wantLocate("room", "b", nil)
		c.stopDatabase(false)
		<-time.After(2 * retryInterval)
		c.wantRows("room@b")
	})
}

func TestLookupWaitsForMove(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.a.running.Delete("room") // frozen
		time.AfterFunc(300*time.Millisecond, func() { c.a.Directory.Update(Ownership{"room", 10, 1, "b"}, false) })
		time.AfterFunc(time.Second, func() { c.b.own("room", 10, 2) })
		if err := c.a.Claim(t.Context(), "room"); !errors.Is(err, ErrNotOwner) {
			t.Errorf("Claim on the previous owner: %v", err)
		}
		c.b.release("room", "b")
		synctest.Wait()
		start := time.Now()
		if _, err := c.c.Find(t.Context(), "room"); !errors.Is(err, ErrNoMeeting) || time.Since(start) > 0 {
			t.Errorf("Find after the meeting: %v after %v", err, time.Since(start))
		}
		c.wantRows()
	})
}

func TestWatchOutlastsMeetingButNotTakeover(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("ends", 10)
		c.a.start("moves", 11)
		ends, cancel := c.c.Watch(t.Context(), "ends", "a")
		defer cancel()
		moves, cancel := c.c.Watch(t.Context(), "moves", "a")
		defer cancel()
		c.a.release("ends", "a")
		synctest.Wait()
		c.a.cut.Store(true)
		c.b.own("moves", 11, 2)
		synctest.Wait()
		if ends.Err() != nil || moves.Err() == nil {
			t.Errorf("watch of the ended meeting: %v; of the moved one: %v", ends.Err(), moves.Err())
		}
	})
}

func TestRoomOfDeadNodeIsPlacedAgain(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.a.start("idle", 11)
		c.a.stop()
		synctest.Wait()
		start := time.Now()
		c.b.wantLocate("room", "b", nil)
		if waited := time.Since(start); waited < takeoverGrace || waited > 5*time.Second {
			t.Errorf("placed after %v", waited)
		}
		c.b.start("room", 12)
		c.c.wantLocate("reserved", "c", nil)
		<-time.After(2 * sweepInterval)
		c.wantRows("room@b")
	})
}

func TestRestartedOwnerFindsSuccessor(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.b.noDatabase.Store(true) // the row keeps naming a
		c.a.stop()
		c.b.own("room", 10, 2)
		c.b.cut.Store(true)
		time.AfterFunc(100*time.Millisecond, func() { c.b.cut.Store(false) })
		c.startNode("a").wantLocate("room", "b", nil)
	})
}

func TestBrokenLinksStartNoSecondMeeting(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.a.cut.Store(true)
		<-time.After(time.Minute)
		c.b.wantLocate("room", "", ErrUnreachable)
		c.a.wantLocate("room", "a", nil)
		c.a.wantLocate("new", "", ErrIsolated)
		c.b.wantLocate("new", "b", nil)
		if !c.a.Isolated() || c.b.Isolated() {
			t.Errorf("isolated: a %v, b %v", c.a.Isolated(), c.b.Isolated())
		}
		c.a.cut.Store(false)
		<-time.After(streamTimeout + redialInterval)
		c.b.wantLocate("room", "a", nil)
	})
}

func TestLastSurvivorIsNotIsolated(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.b.stop()
		c.c.stop()
		for range 100 {
			if <-time.After(100 * time.Millisecond); c.a.Isolated() {
				t.Fatal("the last node reports that it is cut off")
			}
		}
		c.a.wantLocate("room", "a", nil)
	})
}

func TestNewerOfTwoInstancesSurvives(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		c.a.cut.Store(true)
		c.a.noDatabase.Store(true)
		<-time.After(10 * time.Second)
		c.b.start("room", 20)
		c.a.cut.Store(false)
		c.a.noDatabase.Store(false)
		<-time.After(10 * time.Second)
		if c.a.Running("room") || !c.b.Running("room") || c.a.Stats().Conflicts != 1 {
			t.Errorf("running: a %v, b %v; %+v", c.a.Running("room"), c.b.Running("room"), c.a.Stats())
		}
		c.a.wantLocate("room", "b", nil)
		c.wantRows("room@b")

		c.c.own("room", 15, 2) // a late takeover of yet another instance
		<-time.After(2 * heartbeatInterval)
		if c.c.Running("room") || !c.b.Running("room") {
			t.Errorf("running: b %v, c %v", c.b.Running("room"), c.c.Running("room"))
		}
		c.wantRows("room@b")
	})
}

func TestOverloadRefusesOnlyNewMeetings(t *testing.T) {
	simulate(t, func(t *testing.T, c *testCluster) {
		c.a.start("room", 10)
		for _, n := range c.nodes {
			n.sessions.Store(60)
		}
		c.b.wantLocate("room", "a", nil)
		c.b.wantLocate("new", "", placement.ErrOverloaded)
		if err := c.b.Claim(t.Context(), "new"); !errors.Is(err, placement.ErrOverloaded) {
			t.Errorf("Claim: %v", err)
		}
		c.wantRows("room@a")
	})
}

func TestMalformedStreamChangesNothing(t *testing.T) {
	valid := `{"room":"room","instance":1,"generation":1,"state":"owned"}` + "\n"
	for _, line := range []string{"{", `{"state":"owned"}`, `{"room":"room","state":"lent"}`, strings.Repeat(" ", maxLineBytes)} {
		d := &Directory{table: newTable("a")}
		near, far := net.Pipe()
		go func() { _, _ = far.Write([]byte(valid + line + "\n\n")) }()
		if err := d.receive("b", near); !errors.Is(err, errMalformed) || d.HasMeeting("room") {
			t.Errorf("after %.30q: %v, HasMeeting %v", line, err, d.HasMeeting("room"))
		}
		_ = near.Close()
	}
}

func FuzzParseAnnouncement(f *testing.F) {
	f.Add([]byte(`{"room":"r","instance":1,"generation":2,"state":"moved"}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		if a, err := parseAnnouncement(line); err == nil && (a.Room == "" || len(a.Room) > maxRoomBytes || a.State == "") {
			t.Errorf("accepted %+v", a)
		}
	})
}
