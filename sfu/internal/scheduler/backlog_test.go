package scheduler

import (
	"testing"

	"github.com/sotto-edge/sotto/internal/system/mono"
)

func TestBacklogExcludesSleepAndShortRounds(t *testing.T) {
	var b backlogMeter
	b.recordPause(mono.Time(15*ms), mono.Time(1000*ms))
	b.recordPause(mono.Time(1015*ms), mono.Time(1015*ms))
	if got := b.measure(mono.Time(1030 * ms)); got != 0 {
		t.Errorf("behind for %d ns while keeping up", got)
	}
	during := b.measure(mono.Time(1165 * ms))
	b.recordPause(mono.Time(1265*ms), mono.Time(2000*ms))
	if after := b.measure(mono.Time(2001 * ms)); during != 100*ms || after != 200*ms {
		t.Errorf("behind for %d ns, then for %d ns", during, after)
	}
}
