package replica

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/delta"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// standbys holds this node's copies of the meetings of other nodes.
type standbys struct {
	m *Manager

	mu    sync.Mutex
	rooms map[string]*standby
}

// standby is this node's role in one meeting of another node.
type standby struct {
	summary atomic.Pointer[standbySummary] // for readers that must not wait for an update

	// mu serializes the requests for the room with the takeover. It is held while copy is used.
	mu       sync.Mutex
	removed  bool
	latest   termID    // of the newest request
	from     *conn     // on which it arrived
	orphaned time.Time // when expire first saw it since that request
	copy     Standby   // nil before the first checkpoint
	order    []node.ID
	sessions int

	term  *standbyTerm // nil: this node may not take over
	ended termID       // a term in which this node has not taken over and never will
}

// standbyTerm is a term in which this node is the hot standby.
type standbyTerm struct {
	id      termID
	owner   *conn
	witness node.ID
	hot     bool          // a checkpoint of this term has arrived
	over    chan struct{} // closed when the term ends here
	base    delta.Base    // the last checkpoint, if the next may be a delta
}

type standbySummary struct {
	ownership Ownership
	from      *conn
	hot       bool
	sessions  int
}

// lock returns the room's record with its lock held, or nil if there is none and create is false.
func (ss *standbys) lock(room string, create bool) *standby {
	for {
		ss.mu.Lock()
		s := ss.rooms[room]
		if s == nil && create {
			s = new(standby)
			ss.rooms[room] = s
		}
		ss.mu.Unlock()
		if s == nil {
			return nil
		}
		if s.mu.Lock(); !s.removed {
			return s
		}
		s.mu.Unlock()
	}
}

func (ss *standbys) unlock(room string, s *standby) {
	defer s.mu.Unlock()
	if s.from != nil {
		s.summary.Store(&standbySummary{
			ownership: Ownership{Room: room, Instance: s.latest.Instance, Generation: s.latest.Generation, Owner: s.from.peer},
			from:      s.from, hot: s.term != nil && s.term.hot, sessions: s.sessions,
		})
		return
	}
	s.removed = true
	ss.mu.Lock()
	defer ss.mu.Unlock()
	delete(ss.rooms, room)
}

// handle executes an owner's request.
func (ss *standbys) handle(ctx context.Context, from *conn, m *message) *message {
	s := ss.lock(m.Term.Room, true)
	defer ss.unlock(m.Term.Room, s)
	if from.closed() { // a newer connection may have carried later requests
		return replyWith(statusRetry)
	}
	if result := ss.m.compareOwner(m); result != statusOK {
		return replyWith(result)
	}
	switch m.Kind {
	case kindResign:
		return replyWith(s.resign(m.Term))
	case kindDrop:
		if s.latest.Instance == m.Term.Instance && s.latest.Generation <= m.Term.Generation {
			s.clear()
		}
		return replyWith(statusOK)
	}
	switch {
	case s.from == nil:
	case s.latest.Instance == m.Term.Instance && s.latest.Generation > m.Term.Generation:
		return replyWith(statusSuperseded)
	case s.latest.Instance != m.Term.Instance && s.from.peer != from.peer && (s.term != nil || !s.from.closed()):
		return refuse(errors.New("the node stands by for another meeting in this room"))
	}
	inTerm := m.Kind == kindCopy || m.Kind == kindDelta
	if inTerm && (s.term == nil || s.term.id != m.Term || s.term.owner != from) {
		return replyWith(statusUnknown)
	}
	if !inTerm {
		s.endTerm()
	}
	switch s.latest, s.from, s.orphaned = m.Term, from, (time.Time{}); {
	case m.Kind == kindAppoint:
		return ss.beginTerm(ctx, s, m)
	case inTerm:
		return ss.applyCopy(ctx, s, m)
	}
	return ss.apply(ctx, s, m)
}

func (ss *standbys) beginTerm(ctx context.Context, s *standby, m *message) *message {
	if m.Peer != databaseWitness && ss.m.peers.get(m.Peer) == nil {
		return replyWith(statusRetry)
	}
	t := &standbyTerm{id: m.Term, owner: s.from, witness: m.Peer, over: make(chan struct{})}
	s.term = t
	t.owner.watch(1)
	ss.m.tasks.Go(func() { ss.awaitFailure(ctx, t) })
	return replyWith(statusOK)
}

// apply takes in a checkpoint, and activates the meeting if it is the final one.
func (ss *standbys) apply(ctx context.Context, s *standby, m *message) *message {
	var err error
	if s.copy == nil {
		s.copy, err = ss.m.cfg.Import(ctx, m.Data)
		if err != nil {
			s.copy = nil
		}
	} else {
		err = s.copy.Update(ctx, m.Data)
	}
	if err != nil {
		s.endTerm()
		s.closeCopy()
		ss.m.counters.refused.Add(1)
		ss.m.cfg.Log.Error("checkpoint refused", "room", m.Term.Room, "node", s.from.peer, "err", err)
		return refuse(err)
	}
	s.order, s.sessions = m.Standbys, m.Sessions
	switch m.Kind {
	case kindHandover:
		if err := ss.activate(ctx, s, 0); err != nil {
			return refuse(err)
		}
		return replyWith(statusOK)
	case kindCopy:
		s.term.hot = true
	}
	return &message{Unreached: listUnreached(s.copy)}
}

// awaitFailure asks the witness for the takeover when the owner's connection ends.
func (ss *standbys) awaitFailure(ctx context.Context, t *standbyTerm) {
	select {
	case <-t.over:
		return
	case <-t.owner.done:
	}
	failedAt := time.Now()
	result := statusUnknown
	if ss.mayTakeOver(t) {
		result = ss.askWitness(ctx, t, failedAt)
	}
	s := ss.lock(t.id.Room, false)
	if s == nil {
		return
	}
	defer ss.unlock(t.id.Room, s)
	if s.term != t || ctx.Err() != nil {
		return
	}
	log := ss.m.cfg.Log.With("room", t.id.Room, "from", t.owner.peer, "reason", t.owner.err)
	if result != statusOK {
		if result == statusRetry {
			log.Warn("meeting not taken over: the witness has not agreed", "witness", t.witness)
		}
		s.endTerm()
		return
	}
	if ss.activate(ctx, s, computeRecoveryPause(s.sessions)) == nil {
		ss.m.counters.takeovers.Add(1)
		log.Warn("meeting taken over", "witness", t.witness, "after", time.Since(failedAt).Round(100*time.Microsecond))
	}
}

// mayTakeOver reports whether the term is current and has a checkpoint.
func (ss *standbys) mayTakeOver(t *standbyTerm) bool {
	s := ss.lock(t.id.Room, false)
	if s == nil {
		return false
	}
	defer ss.unlock(t.id.Room, s)
	return s.term == t && t.hot
}

func (ss *standbys) askWitness(ctx context.Context, t *standbyTerm, failedAt time.Time) status {
	for {
		result := ss.m.requestGrant(ctx, t.witness, message{Kind: kindTakeover, Term: t.id})
		if result != statusRetry || time.Since(failedAt) > ss.m.chooseDecisionTimeout(t.witness, result) || !run.Sleep(ctx, retryInterval) {
			return result
		}
		select {
		case <-t.over:
			return statusSuperseded
		default:
		}
	}
}

// activate makes this node the owner of the next generation, and removes the record. The first checkpoint
// follows after the pause.
func (ss *standbys) activate(ctx context.Context, s *standby, pause time.Duration) error {
	next := s.latest
	next.Generation++
	defer ss.m.expect(next, s.order, pause)()
	err := s.copy.Activate(ctx)
	if err == nil {
		s.copy = nil
	} else {
		ss.m.counters.lost.Add(1)
		ss.m.cfg.Log.Error("meeting lost: activation failed", "room", next.Room, "err", err)
	}
	s.clear()
	return err
}

// resign ends a term, and returns statusOK if this node has not taken over in it.
func (s *standby) resign(id termID) status {
	if s.term != nil && s.term.id == id {
		s.endTerm()
	}
	if s.ended != id {
		return statusUnknown
	}
	return statusOK
}

// endTerm gives up the right to take over.
func (s *standby) endTerm() {
	if t := s.term; t != nil {
		s.term, s.ended = nil, t.id
		t.base.Wipe()
		t.owner.watch(-1)
		close(t.over)
	}
}

func (s *standby) closeCopy() {
	if s.copy != nil {
		_ = s.copy.Close() // nothing depends on the result
		s.copy = nil
	}
}

// clear empties the record, which unlock then removes.
func (s *standby) clear() {
	s.endTerm()
	s.closeCopy()
	s.from = nil
}

// removeIf removes the copy of a room if the condition holds for its record.
func (ss *standbys) removeIf(room string, condition func(*standby) bool) {
	if s := ss.lock(room, false); s != nil {
		if s.from != nil && condition(s) {
			s.clear()
		}
		ss.unlock(room, s)
	}
}

// expire removes the copies that have had no checkpoint for orphanTimeout. The copy of a term stays
// until its owner or awaitFailure has ended the term.
func (ss *standbys) expire(now time.Time) {
	for _, summary := range ss.list() {
		if summary.hot && !summary.from.closed() {
			continue
		}
		ss.removeIf(summary.ownership.Room, func(s *standby) bool {
			if s.term != nil && !s.from.closed() {
				return false
			}
			if s.orphaned.IsZero() {
				s.orphaned = now
			}
			return s.term == nil && now.Sub(s.orphaned) >= orphanTimeout
		})
	}
}

func (ss *standbys) list() []*standbySummary {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	out := make([]*standbySummary, 0, len(ss.rooms))
	for _, s := range ss.rooms {
		if summary := s.summary.Load(); summary != nil {
			out = append(out, summary)
		}
	}
	return out
}

// lookup returns the owner of a room, as long as it is connected or this node may take over.
func (ss *standbys) lookup(room string) (Ownership, bool) {
	ss.mu.Lock()
	defer ss.mu.Unlock()
	if s := ss.rooms[room]; s != nil {
		if summary := s.summary.Load(); summary != nil && (summary.hot || !summary.from.closed()) {
			return summary.ownership, true
		}
	}
	return Ownership{}, false
}
