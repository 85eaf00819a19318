package replica

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/delta"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	// witnessDelay is how long a term stays with the database after a review that found no third
	// node, so that the standby can connect to a returning one too. It doubles with each refusal.
	witnessDelay        = 3 * checkpointInterval / 2
	maxWitnessDoublings = 6
	// relayDelay is how long an owner waits before it asks through the database. A standby that
	// still reaches the witness wins in that time, which keeps the meeting with the majority.
	relayDelay = 500 * time.Millisecond
)

// ownerTerm is a term as its owner sees it. While it lasts, the standby may take over.
type ownerTerm struct {
	standby *follower
	witness node.ID
	conn    *conn  // to the witness; nil for databaseWitness
	epoch   uint64 // of the database, for databaseWitness
	failed  bool   // the standby did not acknowledge a checkpoint

	base delta.Base // the checkpoint that the standby has kept, if any
}

// registration is the registration of a term with the database. It runs in the background, so that
// a slow database does not hold up the meeting's output.
type registration struct {
	id     termID
	epoch  uint64
	result chan error
}

// beginTerm makes a standby the hot one, if there is a witness. Until a checkpoint is sent the
// standby cannot take over, so a failure needs no undoing. Each attempt has its own generation.
func (o *owner) beginTerm(ctx context.Context, standby *follower) {
	witness, epoch := o.selectWitness(standby)
	if witness != nil {
		o.id.Generation++
		o.publish()
		reply, err := witness.call(ctx, message{Kind: kindRegister, Term: o.id, Peer: standby.info.ID})
		if err == nil && reply.Status == statusOK && o.appointStandby(ctx, &ownerTerm{standby: standby, witness: witness.peer, conn: witness}) {
			return
		}
		standby.nodeWitnessAt = time.Now().Add(witnessDelay / 2 << min(standby.witnessRefusals[witness.peer], maxWitnessDoublings))
	}
	if epoch != 0 && o.registerWithDatabase(ctx, standby, epoch) {
		o.appointStandby(ctx, &ownerTerm{standby: standby, witness: databaseWitness, epoch: epoch})
	}
}

// selectWitness returns the third node that should be the witness, or nil, and the epoch of the
// database, or 0 if that cannot be the witness.
func (o *owner) selectWitness(standby *follower) (witness *conn, epoch uint64) {
	if o.m.cfg.AcceptWitness(standby.info, nil) {
		epoch = o.m.cfg.Database.GetEpoch(standby.info.ID)
	}
	if witness = o.m.chooseWitness(standby); witness == nil {
		standby.nodeWitnessAt = time.Now().Add(witnessDelay)
	}
	if epoch != 0 && time.Now().Before(standby.nodeWitnessAt) {
		return nil, epoch
	}
	return witness, epoch
}

// needsOtherWitness reports whether the term's witness is lost, or is the database although a node
// is available.
func (o *owner) needsOtherWitness() bool {
	if o.term.conn != nil {
		return o.term.conn.closed()
	}
	witness, epoch := o.selectWitness(o.term.standby)
	return witness != nil || epoch != o.term.epoch
}

// registerWithDatabase starts to register the next term, and reports true once that has succeeded.
func (o *owner) registerWithDatabase(ctx context.Context, standby *follower, epoch uint64) bool {
	if r := standby.registration; r != nil && r.id == o.id && r.epoch == epoch {
		select {
		case err := <-r.result:
			standby.registration = nil
			return err == nil
		default:
			return false
		}
	}
	o.id.Generation++
	o.publish()
	r := &registration{id: o.id, epoch: epoch, result: make(chan error, 1)}
	standby.registration = r
	o.m.tasks.Go(func() {
		r.result <- o.m.cfg.Database.Register(ctx, r.id.formatKey())
		notify(o.wake)
	})
	return false
}

// appointStandby starts a registered term, and reports whether the standby has accepted it.
func (o *owner) appointStandby(ctx context.Context, t *ownerTerm) bool {
	o.term = t
	reply, err := t.standby.conn.call(ctx, message{Kind: kindAppoint, Term: o.id, Peer: t.witness})
	if err != nil || reply.Status != statusOK {
		if t.standby.witnessRefusals == nil {
			t.standby.witnessRefusals = map[node.ID]int{}
		}
		t.standby.witnessRefusals[t.witness]++
		o.retireTerm(ctx)
		return false
	}
	delete(t.standby.witnessRefusals, t.witness)
	t.standby.acknowledged = kindAppoint
	o.log.Debug("term started", "generation", o.id.Generation, "standby", t.standby.info.ID, "witness", t.witness)
	return true
}

// endTerm decides the term, and then lifts the lease. After an error the meeting must be given up.
func (o *owner) endTerm(ctx context.Context) error {
	if err := o.decideTerm(ctx); err != nil {
		return err
	}
	o.release(ctx)
	o.retireTerm(ctx)
	return nil
}

// decideTerm returns nil once it is certain that the standby has not taken over and never will, by its
// own promise or by the witness's decision.
func (o *owner) decideTerm(ctx context.Context) error {
	standby, witness := o.term.standby.info.ID, o.term.witness
	o.term.failed = true
	o.publish()
	start := time.Now()
	ask := func(to node.ID, k kind) status {
		request := message{Kind: k, Term: o.id}
		result := o.m.requestGrant(ctx, to, request)
		if result == statusRetry && to != databaseWitness && time.Since(start) >= relayDelay {
			return relayRequest(o.m.cfg.Database, to, request)
		}
		return result
	}
	for {
		result := ask(standby, kindResign)
		if result != statusOK && result != statusSuperseded {
			if result = ask(witness, kindEvict); result == statusOK {
				o.m.counters.evictions.Add(1)
				o.log.Warn("standby evicted", "node", standby, "witness", witness)
			}
		}
		switch {
		case result == statusOK:
			return nil
		case result == statusSuperseded:
			return errSuperseded
		case time.Since(start) > o.m.chooseDecisionTimeout(witness, result):
			return errIsolated
		case !run.Sleep(ctx, retryInterval):
			return ctx.Err()
		}
	}
}

// retireTerm lets the witness forget the term. Nothing waits for that: the record also expires.
func (o *owner) retireTerm(ctx context.Context) {
	witness, id := o.term.witness, o.id
	o.term.base.Wipe()
	o.term = nil
	if witness != databaseWitness {
		o.m.tasks.Go(func() { o.m.peers.ask(ctx, witness, message{Kind: kindRetire, Term: id}) })
	}
}

// chooseWitness returns the connection to a third node, or nil. It prefers one that the standby can
// reach, then one that does not fail together with the owner or the standby, and then one that is
// not about to be restarted.
func (m *Manager) chooseWitness(f *follower) (best *conn) {
	self, standby, lowest := m.cfg.Members.Self(), f.info, 0
	for _, member := range m.cfg.Members.List() {
		c := m.peers.get(member.ID)
		if c == nil || member.ID == standby.ID || member.State == node.Left || !m.cfg.AcceptWitness(standby, &member) {
			continue
		}
		cost := f.witnessRefusals[member.ID] << 4
		for weight, applies := range []bool{
			member.Region != self.Region,
			member.State != node.Alive,
			member.Zone != "" && member.Zone == standby.Zone,
			member.Zone != "" && member.Zone == self.Zone,
		} {
			if applies {
				cost += 1 << weight
			}
		}
		if best == nil || cost < lowest {
			best, lowest = c, cost
		}
	}
	return best
}
