package idlememory

import (
	"testing"
	"time"
)

func TestReleasesOnceAfterWork(t *testing.T) {
	var d detector
	total := uint64(0)
	for _, step := range []struct {
		name      string
		allocated uint64
		release   bool
	}{
		{"the start", 30 << 20, false},
		{"idle after it", 1 << 10, true},
		{"still idle", 1 << 10, false},
		{"a little work", 1 << 20, false},
		{"idle with little garbage", 0, false},
		{"busy", 8 << 20, false},
		{"still busy", 8 << 20, false},
		{"idle again", 0, true},
	} {
		total += step.allocated
		if got := d.observe(total, time.Second); got != step.release {
			t.Errorf("%s: release is %t", step.name, got)
		}
	}
	if readAllocated() == 0 {
		t.Error("the runtime reports no allocation")
	}
}
