package bwe

import "github.com/sotto-edge/sotto/internal/system/mono"

const (
	// shareWindow spans several cycles of the loss-based AIMD.
	shareWindow = 6 * second
	// minSentDeviation is the standard deviation of the send rate, relative to its mean, that a window needs.
	minSentDeviation = 0.1
	// maxAckedDeviation is that of the received bitrate, relative to the send rate's, for a flow that is alone.
	maxAckedDeviation = 0.125
)

// shareReview refutes a competing flow. Loss-based AIMD fills the queue by itself, so an empty queue never shows
// that there is no other flow. But in a shared queue a flow receives more when it sends more, whereas alone it
// receives the link's rate whatever it sends.
type shareReview struct {
	since       mono.Time
	sent, acked moments
}

// refuteRival takes the bitrates at one feedback, and reports whether it ends a window in which the flow was alone.
func (r *shareReview) refuteRival(sent, acked float64, now mono.Time) bool {
	r.sent.add(sent)
	r.acked.add(acked)
	if now.Sub(r.since) < shareWindow {
		return false
	}
	least, variance := minSentDeviation*r.sent.mean, r.sent.getVariance()
	alone := variance > least*least && r.acked.getVariance() < maxAckedDeviation*maxAckedDeviation*variance
	*r = shareReview{since: now}
	return alone
}

// moments has the mean and the variance of a series, by Welford's algorithm.
type moments struct{ n, mean, squares float64 }

func (m *moments) add(x float64) {
	m.n++
	d := x - m.mean
	m.mean += d / m.n
	m.squares += d * (x - m.mean)
}

func (m *moments) getVariance() float64 { return m.squares / m.n }
