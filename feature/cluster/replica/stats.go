package replica

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/node"
)

type counters struct {
	takeovers, evictions, moves, abandoned, lost atomic.Int64
	checkpoints, checkpointBytes, refused        atomic.Int64
	deltas, gaps                                 atomic.Int64
	lostConnections, malformed                   atomic.Int64
}

// Stats holds the metrics of a Manager.
type Stats struct {
	Owned           int `metric:"owned_meetings" help:"Meetings that this node owns."`
	Protected       int `metric:"protected_meetings" help:"Owned meetings whose hot standby has a checkpoint and can reach every participant."`
	DatabaseWitness int `metric:"database_witness_meetings" help:"Owned meetings whose witness is the database, for lack of a third node."`
	Immovable       int `metric:"immovable_meetings" help:"Owned meetings that cannot be replicated or moved (PERC)."`
	Standby         int `metric:"standby_meetings" help:"Meetings for which this node is the hot standby."`
	StandbySessions int `metric:"standby_sessions" help:"Participant sessions for which this node is the hot standby."`

	Edges          int `metric:"edges" help:"Parts of cascaded meetings that this node serves as an edge and can move."`
	ProtectedEdges int `metric:"protected_edges" help:"Edges of this node whose hot standby has a checkpoint and can reach every participant."`

	Takeovers int64 `metric:"takeovers_total" help:"Meetings and edges taken over from a failed node."`
	Evictions int64 `metric:"evictions_total" help:"Hot standbys removed with the witness's consent."`
	Moves     int64 `metric:"moves_total" help:"Meetings and edges moved to another node, by a drain or because clients could not reach them."`
	Abandoned int64 `metric:"abandoned_total" help:"Meetings given up because another node owns them, or may."`
	Lost      int64 `metric:"failed_handovers_total" help:"Takeovers and moves that failed, so that the participants had to rejoin."`

	Checkpoints     int64 `metric:"checkpoints_total" help:"Checkpoints sent to standbys."`
	CheckpointBytes int64 `metric:"checkpoint_bytes_total" help:"Size of the checkpoints sent to standbys."`
	Deltas          int64 `metric:"checkpoint_deltas_total" help:"Checkpoints that were sent as changes to the previous one."`
	Gaps            int64 `metric:"checkpoint_gaps_total" help:"Changes that this node could not apply, so that it got the whole checkpoint instead."`
	Refused         int64 `metric:"checkpoints_refused_total" help:"Checkpoints that this node could not import."`
	LostConnections int64 `metric:"replication_disconnects_total" help:"Replication connections to other nodes that ended."`
	Malformed       int64 `metric:"replication_malformed_total" help:"Malformed replication messages received."`
}

// Stats returns the current metrics.
func (m *Manager) Stats() Stats {
	c := &m.counters
	s := Stats{
		Takeovers: c.takeovers.Load(), Evictions: c.evictions.Load(), Moves: c.moves.Load(), Abandoned: c.abandoned.Load(), Lost: c.lost.Load(),
		Checkpoints: c.checkpoints.Load(), CheckpointBytes: c.checkpointBytes.Load(), Refused: c.refused.Load(),
		Deltas: c.deltas.Load(), Gaps: c.gaps.Load(),
		LostConnections: c.lostConnections.Load(), Malformed: c.malformed.Load(),
	}
	for _, meeting := range m.statuses() {
		if strings.HasPrefix(meeting.Room, EdgePrefix) {
			if s.Edges++; meeting.Protected {
				s.ProtectedEdges++
			}
			continue
		}
		s.Owned++
		if meeting.Protected {
			s.Protected++
		}
		if meeting.witness == databaseWitness {
			s.DatabaseWitness++
		}
		if !meeting.Movable {
			s.Immovable++
		}
	}
	for _, copied := range m.standbys.list() {
		if copied.hot {
			s.Standby++
			s.StandbySessions += copied.sessions
		}
	}
	return s
}

// CountUnprotected counts the movable meetings and edges that have been unprotected for at least a
// duration, by their hot standby. The empty ID counts those that have none. A participant who would
// follow with an ICE restart does not count.
func (m *Manager) CountUnprotected(atLeast time.Duration) map[node.ID]int {
	counts := map[node.ID]int{}
	for _, s := range m.statuses() {
		if s.Movable && !s.recoverable && time.Since(s.unprotectedAt) >= atLeast {
			counts[s.Standby]++
		}
	}
	return counts
}
