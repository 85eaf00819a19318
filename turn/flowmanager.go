package turn

import (
	"io"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// How often the offloader is told of all flows that live. Each takes some system calls, so many make it less often.
const (
	reconcileInterval    = 10 * time.Second
	reconcilePerFlow     = 12 * time.Millisecond
	maxReconcileInterval = 2 * time.Minute
)

const maxSpareTasks = 256

// flowManager is the only caller of the Offloader and the Guard, which may have to wait for the kernel. It
// acts on changes of the table, which are queued because they are made under its locks, and on each
// allocation's next deadline. Between the two, an allocation costs nothing.
type flowManager struct {
	server    *Server
	offloader Offloader
	offloads  bool // false with NoOffloader
	guard     Guard

	work        sync.Mutex // guards this group, and is taken before any allocation's lock
	sessions    map[session]int
	offloaded   map[*channel]struct{}
	toOwnHost   map[netip.AddrPort][]*channel // those of offloaded whose peer could become a relayed address
	deadlines   deadlineHeap
	timer       *time.Timer // for the first of deadlines
	countAt     time.Time   // before which readAllCounters does nothing
	reconcileAt time.Time   // the same for reconcile
	spareTasks  []flowTask  // empty; saves growing the next queue

	admissions atomic.Int64 // queued or under way

	mu      sync.Mutex // after any allocation's lock
	tasks   []flowTask
	stopped bool
	woken   chan struct{}

	stop, done chan struct{}
}

// flowTask has one of its fields set, or both session and more.
type flowTask struct {
	review    *allocation
	reviewAll bool
	opened    netip.AddrPort // a relayed address, which flows must no longer lead to
	ended     *channel
	socket    io.Closer // is closed after the tasks before it
	session   session
	more      int // allocations of the session
}

func newFlowManager(s *Server) *flowManager {
	_, none := s.cfg.Offloader.(NoOffloader)
	m := &flowManager{
		server: s, offloader: s.cfg.Offloader, offloads: !none, guard: s.cfg.Guard,
		sessions: map[session]int{}, offloaded: map[*channel]struct{}{}, toOwnHost: map[netip.AddrPort][]*channel{}, timer: time.NewTimer(time.Hour),
		woken: make(chan struct{}, 1), stop: make(chan struct{}), done: make(chan struct{}),
	}
	m.timer.Stop()
	return m
}

// run works until close, and then does the remaining tasks.
func (m *flowManager) run() {
	defer close(m.done)
	reconcile := time.NewTicker(reconcileInterval)
	defer reconcile.Stop()
	for {
		select {
		case <-m.woken:
			m.finishTasks()
		case <-m.timer.C:
			for m.reviewNextDue() {
			}
		case <-reconcile.C:
			m.removeForbidden()
			m.reconcile()
		case <-m.stop:
			m.mu.Lock()
			m.stopped = true
			m.mu.Unlock()
			m.finishTasks()
			return
		}
	}
}

// close returns when all tasks are done.
func (m *flowManager) close() {
	close(m.stop)
	<-m.done
}

// enqueue may be called under any lock but m.mu.
func (m *flowManager) enqueue(t flowTask) {
	m.mu.Lock()
	queued := !m.stopped && (m.offloads || m.guard != nil)
	if queued {
		if t.more > 0 {
			m.admissions.Add(1)
		}
		m.tasks = append(m.tasks, t)
	}
	m.mu.Unlock()
	if queued {
		select {
		case m.woken <- struct{}{}:
		default:
		}
	} else if t.socket != nil {
		_ = t.socket.Close()
	}
}

// lockWork takes m.work and does the queued tasks in order: a flow may end in one channel and begin in another.
func (m *flowManager) lockWork() {
	m.work.Lock()
	m.mu.Lock()
	tasks := m.tasks
	m.tasks, m.spareTasks = m.spareTasks, nil
	m.mu.Unlock()
	for _, t := range tasks {
		m.doTask(t)
	}
	if clear(tasks); cap(tasks) <= maxSpareTasks {
		m.spareTasks = tasks[:0]
	}
}

// finishTasks returns when the queued tasks are done.
func (m *flowManager) finishTasks() {
	m.lockWork()
	m.work.Unlock()
}

func (m *flowManager) doTask(t flowTask) {
	switch {
	case t.review != nil:
		m.reviewAllocation(t.review, true)
	case t.reviewAll:
		for _, a := range m.server.table.all() {
			m.reviewAllocation(a, false)
		}
	case t.opened.IsValid():
		for len(m.toOwnHost[t.opened]) > 0 {
			m.removeFlow(m.toOwnHost[t.opened][0])
		}
	case t.ended != nil:
		m.removeFlow(t.ended)
		m.scheduleReview(t.ended.of)
	case t.socket != nil:
		_ = t.socket.Close() // no flow leads there any more, so anybody may have the address
	default:
		if m.admit(t.session, t.more); t.more > 0 {
			m.admissions.Add(-1)
		}
	}
}

// reviewAll follows a change of the topology.
func (m *flowManager) reviewAll() {
	if m.offloads {
		m.enqueue(flowTask{reviewAll: true})
	}
}
