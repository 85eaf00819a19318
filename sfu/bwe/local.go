package bwe

import "github.com/sotto-edge/sotto/internal/system/mono"

const (
	// localExcuse is how long the sender has to empty its own queue.
	localExcuse = 700 * millisecond
	// localLookback is at least how far before an excuse the congestion may have begun.
	localLookback = second
)

// localQueue undoes the effect of congestion on the sender's own link.
type localQueue struct {
	peaks        [2]float64 // of the target, in this period of localLookback and the last
	period       int64
	excusedUntil mono.Time
}

func (q *localQueue) noteTarget(target float64, now mono.Time) {
	if period := int64(now) / int64(localLookback); period != q.period {
		q.period, q.peaks = period, [2]float64{0, q.peaks[0]}
	}
	q.peaks[0] = max(q.peaks[0], target)
}

// ExcuseCongestion says that the current delay and loss arise on the sender's own link, which the sender
// is relieving at the cost of other receivers. The target returns to its recent value, and briefly stays.
func (e *Estimator) ExcuseCongestion(now mono.Time) {
	e.now, e.local.excusedUntil = max(e.now, now), now.Add(localExcuse)
	if e.hasFeedback(now) {
		e.set(max(e.target, e.local.peaks[0], e.local.peaks[1]))
		e.forgetCongestion(now)
	}
}

func (e *Estimator) forgetCongestion(now mono.Time) {
	e.forgetQueue(now)
	e.loss, e.lossControl = loss{}, lossControl{inherent: e.lossControl.inherent, after: now}
}

func (e *Estimator) forgetQueue(now mono.Time) {
	c := &e.ctl
	c.held, c.doubt, c.silent, c.over, c.rivalry = false, false, false, false, false
	c.slow, c.heldAt, c.cutAt, c.clearAt = 0, 0, 0, now
}
