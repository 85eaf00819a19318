package replica

import "time"

// A checkpoint reads the whole meeting, however little has changed. The pause after it lets changes
// collect, and with them the frames that wait for their commit.
const (
	// A burst of changes, such as one join, may take a fifth of the time.
	burstPauseFactor = 4
	maxBurstPause    = 100 * time.Millisecond
	// Once it has cost burstCredit more than its share, a meeting gets a twentieth.
	sustainedPauseFactor = 19
	maxSustainedPause    = 250 * time.Millisecond
	burstCredit          = 100 * time.Millisecond
)

// After a takeover, the key frames come before the first checkpoint, which costs two nodes CPU time for
// each session.
const (
	recoveryPausePerSession = time.Millisecond
	maxRecoveryPause        = 500 * time.Millisecond
)

// pacer spaces the checkpoints of one meeting. The zero value is ready to use.
type pacer struct {
	debt time.Duration // cost beyond the sustained share
	at   time.Time     // of the last checkpoint
}

// choosePause returns the pause after a checkpoint that has just taken cost to export.
func (p *pacer) choosePause(cost time.Duration, now time.Time) time.Duration {
	repaid := now.Sub(p.at) / (sustainedPauseFactor + 1)
	owed := max(0, p.debt-repaid)
	if p.debt, p.at = min(owed+cost, 2*burstCredit), now; owed > burstCredit {
		return min(sustainedPauseFactor*cost, maxSustainedPause)
	}
	return min(burstPauseFactor*cost, maxBurstPause)
}

// computeRecoveryPause returns how long a meeting of that many sessions waits after a takeover.
func computeRecoveryPause(sessions int) time.Duration {
	return min(time.Duration(sessions)*recoveryPausePerSession, maxRecoveryPause)
}
