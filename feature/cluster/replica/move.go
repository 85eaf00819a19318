package replica

import (
	"context"
	"errors"
	"time"
)

const (
	// concurrentMoves bounds the meetings that are frozen at a time, so that each gap stays short.
	concurrentMoves = 1
	// movePollInterval is how often a draining node checks whether the standby is ready.
	movePollInterval = 200 * time.Millisecond
	// validationTimeout is how long a move waits for clients to validate a pair with the standby.
	validationTimeout = 6 * time.Second
	// moveRequestTimeout is how long a call of Move stays in effect.
	moveRequestTimeout = 30 * time.Second
)

// Move hands a meeting whose clients cannot reach this node to its first standby, in the background.
// It reports whether there is one.
func (m *Manager) Move(room string) bool {
	o := m.owner(room)
	if o == nil || !o.status.Load().followed {
		return false
	}
	deadline := time.Now().Add(moveRequestTimeout)
	o.moveBy.Store(&deadline)
	notify(o.wake)
	return true
}

// isLeaving reports whether the meeting should move to another node.
func (o *owner) isLeaving() bool {
	return o.m.draining.Load() || o.isStranded() || o.succession.home.isReady(o.succession.followers)
}

// isStranded reports whether clients cannot reach the meeting here, so that a move waits for none.
func (o *owner) isStranded() bool {
	self, _ := o.m.cfg.Members.Get(o.m.self)
	deadline := o.moveBy.Load()
	return self.Avoided() || deadline != nil && time.Now().Before(*deadline)
}

// tryMove hands the meeting to its first standby once every participant can follow, or after
// validationTimeout; the new owner then restarts ICE for the others. It returns nil if the meeting
// stays for now.
func (o *owner) tryMove(ctx context.Context) error {
	if !hasSuccessor(o.succession.followers) {
		o.drainingAt = time.Time{}
		return nil
	}
	if o.drainingAt.IsZero() {
		o.drainingAt = time.Now()
	}
	target := o.succession.followers[0]
	current := target.acknowledged == kindCopy || target.acknowledged == kindICE
	if ready := o.succession.followable() || o.isStranded() || time.Since(o.drainingAt) >= validationTimeout; !ready || !current || target.failed {
		time.AfterFunc(movePollInterval, func() { notify(o.wake) })
		return nil
	}
	select {
	case o.m.moving <- struct{}{}:
		defer func() { <-o.m.moving }()
	case <-o.meeting.Pending(): // held output must not wait for the moves of other meetings
		notify(o.wake)
		return nil
	case <-time.After(checkpointInterval):
		return nil
	}
	if reserve := o.m.cfg.ReserveMove; reserve != nil && !reserve(ctx, target.info.ID) {
		o.log.Info("move postponed: the standby is upgrading, is stopping or does not answer", "to", target.info.ID)
		return nil
	}
	if target.conn.closed() || !o.isLeaving() {
		return nil
	}
	if o.term == nil {
		return o.moveWithoutTerm(ctx, target)
	}
	return o.move(ctx, target)
}

// moveWithoutTerm first has the target, which has seen only ICE state, read a whole checkpoint: a refusal
// after the freeze would end the meeting. Outside a term, the target cannot activate that copy.
func (o *owner) moveWithoutTerm(ctx context.Context, target *follower) (err error) {
	defer func() {
		if err == nil { // the meeting stays, and nothing would renew the copy's lease
			o.release(ctx)
			notify(o.wake)
		}
	}()
	checkpoint, err := o.meeting.Export(ctx, Copy)
	if err != nil {
		return o.exportFailed(ctx, err)
	}
	switch o.send(ctx, 0, wholeCheckpoint{checkpoint}) {
	case statusOK:
		_ = checkpoint.Commit(ctx) // the final checkpoint covers the same output
		return o.move(ctx, target)
	case statusSuperseded:
		return errSuperseded
	}
	target.failed = true
	return nil
}

// wholeCheckpoint is sent in full where ICE state would do.
type wholeCheckpoint struct{ Checkpoint }

func (c wholeCheckpoint) ICE() []byte { return c.Full() }

// move freezes the meeting and sends its final checkpoint. No witness is needed: the owner never
// resumes, and the target is the only other node that can hold keys.
func (o *owner) move(ctx context.Context, target *follower) error {
	checkpoint, err := o.meeting.Export(ctx, Freeze)
	if err != nil {
		return o.freezeFailed(ctx, err)
	}
	request := message{Kind: kindHandover, Term: o.id, Standbys: o.succession.ids(), Sessions: checkpoint.Sessions(), Data: checkpoint.Full()}
	// It is sent once. A repetition could reach a restarted target, which would then use the
	// indices of its predecessor again.
	reply, err := target.conn.call(ctx, request)
	if o.term != nil {
		o.retireTerm(ctx)
	}
	if err == nil && reply.Status != statusOK && reply.Status != statusSuperseded {
		err = errors.New(reply.Detail)
		o.dropCopies(ctx, o.succession.followers) // they would block the next meeting in the room
	}
	if err != nil {
		o.m.counters.lost.Add(1)
		o.log.Error("move not confirmed: participants may have to rejoin", "to", target.info.ID, "err", err)
		o.abandoned.Store(true)
		return err
	}
	if reply.Status == statusOK {
		_ = checkpoint.Commit(ctx) // what is not sent here is sent after the clients resume
	}
	o.meeting.Abandon()
	o.m.counters.moves.Add(1)
	o.log.Info("meeting moved", "to", target.info.ID)
	return errMoved
}

// freezeFailed abandons a meeting that has stopped without a checkpoint, so that its clients rejoin.
func (o *owner) freezeFailed(ctx context.Context, cause error) error {
	err := o.exportFailed(ctx, cause)
	if errors.Is(err, errEnded) && !errors.Is(cause, ErrMeetingGone) {
		o.m.counters.lost.Add(1)
		o.log.Error("meeting lost: it was frozen without a checkpoint", "err", cause)
		o.meeting.Abandon()
	}
	return err
}
