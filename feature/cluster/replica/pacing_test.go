package replica

import (
	"testing"
	"time"
)

func TestOnlySustainedChangesWaitLonger(t *testing.T) {
	const cost = 10 * time.Millisecond
	var p pacer
	now := time.Now()
	// keepChanging returns the share of d that checkpoints take, and the last pause.
	keepChanging := func(d time.Duration) (share float64, pause time.Duration) {
		for end := now.Add(d); now.Before(end); now = now.Add(pause) {
			now = now.Add(cost)
			share, pause = share+cost.Seconds()/d.Seconds(), p.choosePause(cost, now)
		}
		return share, pause
	}
	if _, pause := keepChanging(500 * time.Millisecond); pause != 4*cost {
		t.Errorf("a burst pauses for %v", pause)
	}
	if share, _ := keepChanging(time.Minute); share < 0.045 || share > 0.055 {
		t.Errorf("a minute of changes takes %.3f of the time", share)
	}
	now = now.Add(4 * time.Second)
	if _, pause := keepChanging(500 * time.Millisecond); pause != 4*cost {
		t.Errorf("after a rest, a burst pauses for %v", pause)
	}
	if pause := p.choosePause(time.Minute, now); pause > maxSustainedPause {
		t.Errorf("a stalled export is followed by a pause of %v", pause)
	}
}
