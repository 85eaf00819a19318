package lifecycle

import (
	"strconv"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/directory"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const nodePrefix = "webhooks/node/"

// reportStart also reports a crash from which this node restarted before the others noticed it.
func (r *Reporter) reportStart() {
	self := r.cfg.Members.Self()
	r.sendIf("node.failed", time.Now().Add(-time.Millisecond), eventData{Node: string(self.ID)}, nodePrefix+string(self.ID), func(_ *store.Tx, old record) (bool, error) {
		return !r.cfg.Successor && old.State == stateRunning && old.Incarnation != self.Incarnation, nil
	})
	r.recordOwnState("node.started", stateRunning, !r.cfg.Successor)
}

// ReportStop sends node.stopped. Call it before the Outbox closes.
func (r *Reporter) ReportStop() {
	if r.started.Load() { // a start that fails must not hide the crash before it
		r.recordOwnState("node.stopped", stateStopped, true)
	}
}

func (r *Reporter) recordOwnState(kind, state string, send bool) {
	self, now := r.cfg.Members.Self(), time.Now()
	key := nodePrefix + string(self.ID)
	r.sendIf(kind, now, eventData{Node: string(self.ID)}, key, func(tx *store.Tx, _ record) (bool, error) {
		return send, sharedstate.Put(tx, key, record{State: state, Since: store.Micros(now), Incarnation: self.Incarnation}, time.Time{})
	})
}

// findNodeTransitions returns the failures of other nodes, and the return of this one from a failure.
func (r *Reporter) findNodeTransitions(tx *store.Tx, d *directory.Directory) (found []transition, err error) {
	self := r.cfg.Members.Self().ID
	for _, n := range r.cfg.Members.List() {
		if n.ID != self && n.State != node.Failed {
			continue
		}
		t := transition{key: nodePrefix + string(n.ID), to: record{Incarnation: n.Incarnation}, polls: nodePolls, data: eventData{Node: string(n.ID)}}
		if n.WitnessOnly { // it cannot reset a record, so each of its processes has its own
			t.key += "/" + strconv.FormatUint(n.Incarnation, 16)
		}
		if t.from, err = readRecord(tx, t.key); err != nil {
			return nil, err
		}
		var due bool
		switch {
		case n.ID == self:
			t.kind, t.to.State, due = "node.started", stateRunning, t.from.State == stateFailed
		case isFailureUnreported(n, t.from):
			t.kind, t.to.State = "node.failed", stateFailed
			if due, err = d.ConfirmDead(tx, n.ID); err != nil {
				return nil, err
			}
		}
		if due {
			found = append(found, t)
		}
	}
	return found, nil
}

func isFailureUnreported(n node.Info, last record) bool {
	if last.State == "" { // a node that records no start must have been seen running
		return n.Incarnation != 0
	}
	return last.State == stateRunning
}
