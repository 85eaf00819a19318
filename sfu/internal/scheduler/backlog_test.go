package scheduler

import "testing"

func TestBacklogExcludesSleepAndShortRounds(t *testing.T) {
	var b backlogMeter
	b.recordPause(15*ms, 1000*ms)
	b.recordPause(1015*ms, 1015*ms)
	if got := b.measure(1030 * ms); got != 0 {
		t.Errorf("behind for %d ns while keeping up", got)
	}
	during := b.measure(1165 * ms)
	b.recordPause(1265*ms, 2000*ms)
	if after := b.measure(2001 * ms); during != 100*ms || after != 200*ms {
		t.Errorf("behind for %d ns, then for %d ns", during, after)
	}
}
