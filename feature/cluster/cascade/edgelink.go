package cascade

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/sfu"
)

const (
	// edgeTimeout is how long an edge may be unreachable before it is given up. It is given up
	// sooner if its process is known to be gone.
	edgeTimeout = 10 * time.Second
	// gossipGrace is how long an edge must be unreachable before gossip's verdict counts. A process
	// that has just started has not heard from any node yet.
	gossipGrace    = 3 * time.Second
	redialInterval = 50 * time.Millisecond
	// takeoverGrace is how long the standby of an edge that is gone has to announce itself.
	takeoverGrace = 3 * time.Second
	// moveTimeout is how long a draining edge has to move its conference.
	moveTimeout = 30 * time.Second
	// One that cannot loses evictionBatch participants of a meeting per watchInterval, which spreads
	// their handshakes and key frames.
	watchInterval = 250 * time.Millisecond
	evictionBatch = 10
)

var errSessionRefused = errors.New("the edge refused the session")

// edgeLink is the owner's session with one edge of a meeting.
type edgeLink struct {
	meeting *meeting
	hello   hello // only run uses its flags
	stream  *stream[command, report]

	// Guarded by the meeting's lock.
	node           node.ID
	moves          uint64 // of the last relocation
	movable        bool   // a standby may continue the conference
	redial         func() // ends the current connection or attempt
	endpoints      map[sfu.ParticipantID]*remoteEndpoint
	calls          map[uint64]*call
	lastCall       uint64
	overdue        int       // calls for which nobody waits any more
	disconnectedAt time.Time // zero unless a connection has failed and is not replaced yet
	ending         bool      // opEnd is queued
}

func newEdgeLink(mt *meeting, id node.ID, h hello) *edgeLink {
	return &edgeLink{
		meeting: mt, node: id, hello: h, stream: newStream[command, report](),
		movable: h.Existing, redial: func() {},
		endpoints: make(map[sfu.ParticipantID]*remoteEndpoint), calls: make(map[uint64]*call),
	}
}

// startCall, addEndpoint and sendMembers are called with the meeting's lock held.
func (l *edgeLink) startCall(cmd command, e *remoteEndpoint) *call {
	l.lastCall++
	cmd.Call = l.lastCall
	c := &call{endpoint: e, op: cmd.Op, done: make(chan struct{})}
	l.calls[cmd.Call] = c
	l.stream.send(cmd)
	return c
}

func (l *edgeLink) addEndpoint(id sfu.ParticipantID) *remoteEndpoint {
	e := &remoteEndpoint{edge: l, id: id, state: sfu.StateConnecting}
	l.endpoints[id] = e
	return e
}

// sendMembers tells the edge of those members that are on other nodes.
func (l *edgeLink) sendMembers(members []sfu.Member) {
	for _, member := range members {
		if l.endpoints[member.ID] == nil {
			l.stream.send(command{Op: opSet, Members: []sfu.Member{member}})
		}
	}
}

// run keeps the session connected until it ends, the edge is lost, or the meeting leaves this node.
func (l *edgeLink) run(ctx context.Context) {
	mt, m := l.meeting, l.meeting.media
	session, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { cancel(l.watch(session)) })
	cancel(l.connectRepeatedly(session))
	watcher.Wait()

	mt.mu.Lock()
	defer mt.mu.Unlock()
	lost := !l.ending && ctx.Err() == nil && mt.bridge.Err() == nil
	if lost {
		m.counters.edgesLost.Add(1)
		m.penalize(l.node)
		m.log.Warn("cascade: edge lost", "room", mt.room, "node", l.node, "participants", len(l.endpoints), "err", context.Cause(session))
	}
	for _, e := range l.endpoints {
		if lost {
			e.evict()
		} else {
			e.detach()
		}
	}
	for id := range l.calls {
		l.completeCall(&report{Call: id, Error: endpointGone()})
	}
	mt.removeEdge(l)
}

// watch evicts the participants of a draining edge that does not move. It returns when the session
// should end.
func (l *edgeLink) watch(ctx context.Context) error {
	for mt, servingAt := l.meeting, time.Now(); run.Sleep(ctx, watchInterval); {
		mt.mu.Lock()
		info, known := mt.media.cfg.Members.Get(l.node)
		if err := mt.bridge.Err(); err != nil && !l.ending { // the last commands are still delivered
			mt.mu.Unlock()
			return err
		}
		failed := known && !info.Reachable() && !l.disconnectedAt.IsZero() && time.Since(l.disconnectedAt) > gossipGrace
		if info.State != node.Draining && !info.Avoided() {
			servingAt = time.Now()
		} else if !l.movable || time.Since(servingAt) > moveTimeout {
			l.evictBatch()
		}
		mt.mu.Unlock()
		if failed {
			return fmt.Errorf("the node's state is %s", info.State)
		}
	}
	return nil
}

func (l *edgeLink) evictBatch() {
	left := evictionBatch
	for _, e := range l.endpoints {
		if e.joined && left > 0 {
			e.evict()
			left--
		}
	}
}

func (l *edgeLink) connectRepeatedly(ctx context.Context) error {
	for connectedAt := time.Now(); ; {
		attempt, cancel := context.WithCancel(ctx)
		conn, err := l.connect(attempt, cancel)
		if err == nil {
			err = l.stream.run(attempt, conn, l.handleReport)
			connectedAt = time.Now()
		}
		timeout := l.noteFailure(err)
		if attempt.Err() != nil { // the conference has moved
			connectedAt, timeout = time.Now(), edgeTimeout
		}
		lost := l.stream.failure() != nil || time.Since(connectedAt) >= timeout
		if conn == nil && !lost {
			run.Sleep(attempt, redialInterval)
		}
		if cancel(); lost || ctx.Err() != nil {
			return err
		}
	}
}

// connect dials the conference's current node. A relocation calls cancel.
func (l *edgeLink) connect(ctx context.Context, cancel func()) (*link.Conn, error) {
	mt, m := l.meeting, l.meeting.media
	mt.mu.Lock()
	to := l.node
	l.redial = cancel
	mt.mu.Unlock()
	conn, err := m.dial(ctx, to, controlProtocol)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	l.hello.Resume = l.stream.hasStarted() // before that, a standby may not know the session
	var w welcome
	if err = writeHandshake(conn, l.hello); err == nil {
		err = readHandshake(conn, &w)
	}
	if err == nil && w.Refusal != "" {
		err = fmt.Errorf("%w: %s", errSessionRefused, w.Refusal)
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	if l.hello.Resume {
		m.counters.reconnects.Add(1)
	}
	mt.mu.Lock()
	defer mt.mu.Unlock()
	l.hello.Existing, l.movable, l.moves, l.disconnectedAt = true, w.Movable, max(l.moves, w.Moves), time.Time{}
	return conn, nil
}

// noteFailure records the failure of a connection or an attempt, and returns for how long the edge
// may be disconnected.
func (l *edgeLink) noteFailure(err error) time.Duration {
	l.meeting.mu.Lock()
	defer l.meeting.mu.Unlock()
	if l.disconnectedAt.IsZero() {
		l.disconnectedAt = time.Now()
	}
	var refusal *link.Refusal
	switch gone := errors.Is(err, errSessionRefused) || errors.Is(err, syscall.ECONNREFUSED) || errors.As(err, &refusal); {
	case !gone:
		return edgeTimeout
	case l.movable && !l.ending:
		return takeoverGrace
	}
	return 0
}

func (l *edgeLink) handleReport(r *report) {
	l.meeting.mu.Lock()
	defer l.meeting.mu.Unlock()
	switch {
	case r.Call != 0:
		l.completeCall(r)
	case r.Member != nil:
		if e := l.endpoints[r.Member.ID]; e != nil && e.joined {
			if r.Transport != "" {
				e.transport = r.Transport
			}
			e.updateMember(*r.Member)
		}
	case r.Event != nil:
		if e := l.endpoints[r.Event.Participant]; e != nil {
			e.relayEvent(*r.Event)
		}
	}
}

// completeCall applies a reply and wakes its caller. The meeting's lock is held.
func (l *edgeLink) completeCall(r *report) {
	c := l.calls[r.Call]
	if c == nil {
		return
	}
	delete(l.calls, r.Call)
	c.reply = r
	close(c.done)
	if c.overdue {
		l.overdue--
	}
	if c.endpoint != nil {
		c.endpoint.applyReply(c)
	}
}

// penalize keeps new endpoints off a node for a while.
func (m *Media) penalize(id node.ID) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.failedAt[id] = time.Now()
}
