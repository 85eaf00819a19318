package signaling

import "time"

// All clients of a lost node resume at once, and their handshakes would take the CPU from the media
// of the new owners. Clients are therefore told beforehand over which time to spread them.
const (
	minSpreadSessions = 100
	spreadPerSession  = 3 * time.Millisecond
	// maxResumeSpread is below the time for which a new owner shows participants as connected.
	maxResumeSpread = 3 * time.Second
)

// computeResumeSpread returns the spread for a node with that many sessions, in milliseconds.
func computeResumeSpread(sessions int) int {
	if sessions < minSpreadSessions {
		return 0
	}
	return int(min(time.Duration(sessions)*spreadPerSession, maxResumeSpread).Milliseconds())
}
