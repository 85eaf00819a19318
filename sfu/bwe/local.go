package bwe

import (
	"time"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

const (
	// localDrainTime is how long the sender has to empty the queue on its own link.
	localDrainTime = 700 * time.Millisecond
	// localLookback is at least how long before ExcuseCongestion the congestion may have begun.
	localLookback = time.Second
)

// localCongestion keeps what is needed to undo the effect of congestion on the sender's own link.
type localCongestion struct {
	peaks       [2]Bitrate // of the target, in this period of localLookback and in the previous one
	period      mono.Time  // the start of this period
	ignoreUntil mono.Time
}

func (l *localCongestion) recordTarget(target Bitrate, now mono.Time) {
	if period := now.Truncate(localLookback); period != l.period {
		l.period, l.peaks = period, [2]Bitrate{0, l.peaks[0]}
	}
	l.peaks[0] = max(l.peaks[0], target)
}

// ExcuseCongestion says that the current delay and loss arise on the sender's own link, which the sender
// is relieving at the cost of other receivers. The target returns to its recent value, and briefly stays there.
func (e *Estimator) ExcuseCongestion(now mono.Time) {
	e.advance(now)
	if e.local.ignoreUntil = now.Add(localDrainTime); e.timing.isLive(now) {
		e.rate.restore(max(e.local.peaks[0], e.local.peaks[1]))
		e.forgetCongestion(now)
	}
}

func (e *Estimator) forgetCongestion(now mono.Time) {
	e.forgetQueue(now)
	e.lost, e.loss = lossMeter{}, lossController{inherent: e.loss.inherent, ignoreBefore: now}
}
