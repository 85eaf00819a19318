package signaling

import (
	"time"

	"github.com/sotto-edge/sotto/signaling/credential"
)

const (
	// reloadGrace is how long a meeting continues after its last participant has left, which a page
	// reload looks like.
	reloadGrace = 2 * time.Minute
	// outageGrace is how long a meeting continues after it has lost its server or its last connection.
	// It exceeds the five minutes for which clients try to rejoin.
	outageGrace = 10 * time.Minute
	// renewalInterval is how often a running meeting is recorded, so that it ends even after a crash.
	renewalInterval = time.Minute
)

// meetingPhase is stored.
type meetingPhase int64

const (
	meetingOver meetingPhase = iota
	meetingRunning
	meetingInterrupted // the last participant lost the connection, or the server stopped
	meetingLeft        // the last participant left
)

// meetingRecord tells the tokens of a room's current meeting from those of earlier ones.
//
// A token carries the room's last epoch. A new epoch begins whenever the room empties, so a token
// that is issued for an empty room is valid whether the meeting continues or another one starts.
type meetingRecord struct {
	firstEpoch, lastEpoch int64 // of the current meeting, or the next one
	phase                 meetingPhase
	endsAtMs              int64 // unless a participant is present then
	// prevails makes the record replace that of a later meeting, which the other side of a partition had.
	prevails bool
}

// nextGeneration follows the clock, so that a restored database does not repeat a value.
func nextGeneration(last int64) int64 { return max(last+1, time.Now().UnixMilli()) }

func (m *meetingRecord) enterPhase(phase meetingPhase, grace time.Duration) {
	if m.phase == meetingRunning && phase != meetingRunning {
		m.lastEpoch = nextGeneration(m.lastEpoch)
	}
	if m.phase, m.endsAtMs = phase, time.Now().Add(grace).UnixMilli(); phase == meetingOver {
		m.firstEpoch = m.lastEpoch
	}
}

// expire ends a meeting whose time is up. Every node computes the same result without storing it.
func (m *meetingRecord) expire() {
	if m.phase == meetingOver || time.Now().UnixMilli() < m.endsAtMs {
		return
	}
	if m.phase == meetingRunning {
		m.lastEpoch = max(m.lastEpoch+1, m.endsAtMs)
	}
	m.phase, m.firstEpoch = meetingOver, m.lastEpoch
}

// includes reports whether a token was issued for the current meeting.
func (m *meetingRecord) includes(t credential.Meeting) bool {
	return t.Epoch != 0 && t.Epoch >= m.firstEpoch
}
