package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

var (
	errSuperseded = errors.New("another node has taken the meeting over")
	errIsolated   = errors.New("neither the standby nor the witness can confirm that the meeting was not taken over")
	errDuplicate  = errors.New("another meeting in the same room has precedence")
	errMoved      = errors.New("the meeting has moved")
	errEnded      = errors.New("the meeting has ended")
)

// endReasons has the arguments of Config.Ended.
var endReasons = map[string]error{"merged": errDuplicate, "isolated": errIsolated}

// owner replicates one meeting of this node. Except for the first group of fields, its state
// belongs to its goroutine.
type owner struct {
	m         *Manager
	meeting   Meeting
	log       *slog.Logger
	wake      chan struct{}
	done      chan struct{}
	status    atomic.Pointer[Status]
	abandoned atomic.Bool
	moveBy    atomic.Pointer[time.Time] // set by Manager.Move

	id         termID
	succession succession
	term       *ownerTerm // nil: no node can take over
	holding    bool
	pacer      pacer
	firstPause time.Duration // before the first checkpoint
	suspension uint64        // Manager.suspensions before the standbys were last chosen
	drainingAt time.Time     // when the first attempt to move the meeting began
}

// Status describes a meeting that this node owns.
type Status struct {
	Ownership
	Standby    node.ID // the hot standby; empty: none
	Protected  bool    // the hot standby has a checkpoint, and every participant can follow it
	Movable    bool    // the meeting can be replicated at all
	witness    node.ID // of the term with Standby
	idle       bool    // no standby holds keys, and no output is held
	suspension uint64  // the last Suspend that the choice of standbys has taken into account
	followed   bool    // a standby could take the meeting in a move

	recoverable   bool      // like Protected, but participants may need an ICE restart
	unprotectedAt time.Time // since when recoverable is false
}

// run replicates the meeting until it leaves this node, and then releases its standbys.
func (o *owner) run(ctx context.Context, previous *owner) {
	defer close(o.done)
	if previous != nil { // the room's last meeting is still releasing its standbys
		<-previous.done
	}
	next := o.m.self
	switch err := o.serve(ctx); {
	case errors.Is(err, errMoved):
		next = o.succession.followers[0].info.ID
	case errors.Is(err, errEnded):
		o.finish(ctx)
	case o.abandoned.Load():
		o.abandon(err)
	case ctx.Err() != nil && o.term == nil:
		_ = o.meeting.Release(context.WithoutCancel(ctx)) // the clients are told of the shutdown
	case ctx.Err() != nil:
		o.meeting.Abandon() // the standby takes over when the connections close
		next = o.term.standby.info.ID
	default:
		o.abandon(err)
	}
	if o.term != nil {
		o.term.base.Wipe()
	}
	if o.abandoned.Load() && next == o.m.self {
		next = ""
	}
	o.m.remove(o, next)
}

// abandon drops the meeting without a word to its clients, which resume elsewhere. Any goroutine
// may call it.
func (o *owner) abandon(reason error) {
	select {
	case <-o.meeting.Done(): // it has ended, or is frozen for a move
	default:
		o.markAbandoned(reason)
	}
	o.meeting.Abandon()
}

// markAbandoned counts and reports the meeting as given up, once.
func (o *owner) markAbandoned(reason error) {
	if o.abandoned.Swap(true) {
		return
	}
	o.m.counters.abandoned.Add(1)
	o.log.Warn("meeting given up", "reason", reason)
	for name, cause := range endReasons {
		if errors.Is(reason, cause) && o.m.cfg.Ended != nil {
			o.m.cfg.Ended(o.meeting.Room(), name)
		}
	}
}

func (o *owner) serve(ctx context.Context) error {
	if o.firstPause > 0 {
		run.Sleep(ctx, o.firstPause)
	}
	tick := time.NewTicker(checkpointInterval)
	defer tick.Stop()
	for review := true; ; {
		if review {
			if err := o.reconfigure(ctx); err != nil {
				return err
			}
		}
		pause, err := o.replicate(ctx)
		if err != nil {
			return err
		}
		o.publish()
		if o.isLeaving() {
			if err := o.tryMove(ctx); err != nil {
				return err
			}
		} else {
			o.drainingAt = time.Time{}
		}
		if pause > time.Millisecond {
			run.Sleep(ctx, pause)
		}
		review = true
		select {
		case <-o.meeting.Pending():
			review = len(o.wake) > 0 || !o.meeting.Movable()
		case <-tick.C:
		case <-o.wake:
		case <-o.meeting.Done():
			return errEnded
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// reconfigure adapts the standbys and the term to the state of the cluster.
func (o *owner) reconfigure(ctx context.Context) error {
	o.suspension = o.m.suspensions.Load()
	wanted := o.succession.choose(o.m, o.meeting)
	if t := o.term; t != nil && (t.failed || !hasSuccessor(wanted) || wanted[0] != t.standby || o.needsOtherWitness()) {
		if err := o.endTerm(ctx); err != nil {
			return err
		}
	}
	removed := o.adopt(ctx, wanted)
	if !o.m.suspended.Load() { // otherwise the next process takes the standbys over
		o.dropCopies(ctx, removed)
	}
	if o.term == nil && hasSuccessor(wanted) {
		o.beginTerm(ctx, wanted[0])
	}
	return nil
}

// adopt makes wanted the list of standbys, and returns those that are no longer in it. Output is
// held while there are any, because a standby must know a session before its first offer is sent.
func (o *owner) adopt(ctx context.Context, wanted []*follower) (removed []*follower) {
	removed, changed := o.succession.replace(wanted)
	if o.succession.unannounced = o.succession.unannounced || changed; o.succession.unannounced && !o.m.suspended.Load() {
		o.succession.unannounced = o.meeting.SetStandbys(ctx, o.succession.infos()) != nil
	}
	if hold := len(wanted) > 0; hold && !o.holding {
		o.meeting.Hold()
		o.holding = true
	} else if !hold && o.holding {
		o.release(ctx)
	}
	return removed
}

// release sends all held output and lifts the lease. No node may be able to take over.
func (o *owner) release(ctx context.Context) {
	if err := o.meeting.Release(ctx); err != nil {
		o.log.Warn("lease not lifted", "err", err)
	}
	o.holding = false
}

// replicate sends one checkpoint to the standbys and commits it. It returns how long to pause
// before the next one.
func (o *owner) replicate(ctx context.Context) (time.Duration, error) {
	if len(o.succession.followers) == 0 {
		return 0, nil
	}
	mode := ICEOnly
	if o.term != nil {
		mode = Copy
	}
	start := time.Now()
	checkpoint, err := o.meeting.Export(ctx, mode)
	if err != nil {
		return 0, o.exportFailed(ctx, err)
	}
	pause := o.pacer.choosePause(time.Since(start), time.Now())

	var wg sync.WaitGroup
	results := make([]status, len(o.succession.followers))
	for i := len(results) - 1; i > 0; i-- {
		wg.Go(func() { results[i] = o.send(ctx, i, checkpoint) })
	}
	results[0] = o.send(ctx, 0, checkpoint)
	wg.Wait()
	for i, result := range results {
		if result == statusSuperseded {
			return 0, errSuperseded
		}
		if result != statusOK {
			o.succession.followers[i].failed = true
			notify(o.wake)
		}
	}
	if o.term != nil && results[0] != statusOK {
		o.term.failed = true
		return 0, nil
	}
	if err := checkpoint.Commit(ctx); err != nil {
		o.log.Warn("checkpoint not committed", "err", err)
	}
	if o.term != nil || o.isLeaving() && hasSuccessor(o.succession.followers) {
		o.succession.refresh(ctx, o.meeting)
	}
	return pause, nil
}

// exportFailed lets a meeting that cannot be exported go on without standbys for a while.
func (o *owner) exportFailed(ctx context.Context, err error) error {
	select {
	case <-o.meeting.Done():
		return errEnded
	default:
	}
	if ctx.Err() == nil && o.meeting.Movable() {
		o.log.Error("checkpoint failed: the meeting runs without a standby", "err", err)
	}
	for _, f := range o.succession.followers {
		f.failed, f.refused = true, true
	}
	notify(o.wake)
	return ctx.Err()
}

// send gives the standby at index i the part of the checkpoint that it needs, if any.
func (o *owner) send(ctx context.Context, i int, checkpoint Checkpoint) status {
	f := o.succession.followers[i]
	request := message{Kind: kindICE, Term: o.id, Standbys: o.succession.ids(), Sessions: checkpoint.Sessions()}
	sent := iceState{digest: checkpoint.ICEDigest(), generation: o.id.Generation}
	switch {
	case i == 0 && o.term != nil:
		request.Kind, request.Data, sent = kindCopy, checkpoint.Full(), iceState{}
	case sent != f.sent, time.Since(f.sentAt) >= refreshInterval,
		i == 0 && o.isLeaving(): // a move needs the standby's report
		request.Data = checkpoint.ICE()
	default:
		return statusOK
	}
	var reply *message
	var err error
	if request.Kind == kindCopy {
		reply, err = o.sendCopy(ctx, request, checkpoint)
	} else {
		reply, err = o.callStandby(ctx, f, request)
	}
	if err != nil {
		return statusRetry
	}
	switch reply.Status {
	case statusOK:
		f.sent, f.sentAt, f.acknowledged, f.unreached = sent, time.Now(), request.Kind, reply.Unreached
	case statusRefused:
		f.refused = true
		o.log.Warn("standby refused a checkpoint", "node", f.info.ID, "err", reply.Detail)
	}
	return reply.Status
}

// finish releases the standbys of a meeting that has ended, and then its last output. No checkpoint
// covers that output, so it is discarded if the standby may continue the meeting.
func (o *owner) finish(ctx context.Context) {
	if o.term != nil && !o.abandoned.Load() {
		if err := o.decideTerm(ctx); err != nil {
			o.markAbandoned(fmt.Errorf("its end was not confirmed: %w", err))
			o.meeting.Abandon()
			return
		}
	}
	o.dropCopies(ctx, o.succession.followers)
	if o.term != nil {
		o.retireTerm(ctx)
	}
	o.release(ctx)
}

func (o *owner) dropCopies(ctx context.Context, followers []*follower) {
	for _, f := range followers {
		o.m.peers.ask(ctx, f.info.ID, message{Kind: kindDrop, Term: o.id}) // without it, the copy expires
	}
}

func (o *owner) publish() {
	s := &Status{
		Ownership: Ownership{Room: o.id.Room, Instance: o.id.Instance, Generation: o.id.Generation, Owner: o.m.self},
		Movable:   o.meeting.Movable(), idle: o.term == nil && !o.holding, suspension: o.suspension,
		followed: hasSuccessor(o.succession.followers),
	}
	if t := o.term; t != nil && !t.failed && t.standby.acknowledged == kindCopy {
		s.Standby, s.Protected = t.standby.info.ID, o.succession.followable()
		s.witness, s.recoverable = t.witness, o.succession.isRecoverable()
	}
	if previous := o.status.Load(); previous != nil && !previous.recoverable {
		s.unprotectedAt = previous.unprotectedAt
	} else {
		s.unprotectedAt = time.Now()
	}
	o.status.Store(s)
}
