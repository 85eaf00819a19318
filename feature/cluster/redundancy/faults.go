package redundancy

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/feature/cluster/node"
)

// maxClockOffset is far more than NTP leaves, and far less than the lifetime of a token.
const maxClockOffset = 5 * time.Second

// ListFaults is a health.Check. It returns the faults in this node's last report.
func (m *Monitor) ListFaults(context.Context) []health.Fault {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.own.faults)
}

// NewRewindCheck returns the check that no database has gone back in time without an acknowledgment.
// listFaults returns the faults of this node.
func NewRewindCheck(listFaults func() []health.Fault) Check {
	return func(_ context.Context, r *Report) {
		for _, f := range listFaults() {
			if f.Kind == health.DatabaseRewound {
				r.AddSinglePoint(Rewind, fmt.Sprintf("%s: %s, so closed rooms and revoked credentials may have returned", f.Subject, f.Found), f.Remedy)
			}
		}
	}
}

// addFault reports a fault of this node, which the status shows on all nodes.
func (r *Report) addFault(f health.Fault) {
	r.faults = append(r.faults, f)
	r.AddSinglePoint(Nodes, f.Found, f.Remedy)
}

// checkClock compares the database's time with the interval in which this node read it, so a slow
// query raises no fault.
func (r *Report) checkClock(self node.ID, sent, database, received time.Time) {
	offset, direction := sent.Sub(database), "ahead of"
	if offset < 0 {
		offset, direction = database.Sub(received), "behind"
	}
	if offset > maxClockOffset {
		r.addFault(health.Fault{
			Kind: health.ClockWrong, Subject: "clock", Remedy: "synchronize all nodes and the database server with NTP",
			Found: fmt.Sprintf("the clock of node %s is %.0f s %s the database's", self, offset.Seconds(), direction),
		})
	}
}
