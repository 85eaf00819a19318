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
		if got := d.observe(total, time.Second, false) == releaseHeap; got != step.release {
			t.Errorf("%s: release is %t", step.name, got)
		}
	}
	if readAllocated() == 0 {
		t.Error("the runtime reports no allocation")
	}
}

func TestUnmapsOnlyWithoutMedia(t *testing.T) {
	var d detector
	var total uint64
	var media bool
	revoke := AllowUnmapping(func() bool { return media })
	for _, step := range []struct {
		name      string
		allocated uint64
		media     bool
		want      action
	}{
		{"the start", 30 << 20, false, releaseNothing},
		{"idle after it", 0, false, releaseAll},
		{"still idle", 1 << 10, false, releaseNothing},
		{"joins", 8 << 20, true, releaseNothing},
		{"forwarding", 0, true, releaseHeap},
		{"the meeting ends", 0, false, releaseAll},
		{"some requests", 1 << 20, false, releaseNothing},
		{"idle again", 0, false, releaseAll},
	} {
		total, media = total+step.allocated, step.media
		if got := d.observe(total, time.Second, canUnmap()); got != step.want {
			t.Errorf("%s: got action %d, want %d", step.name, got, step.want)
		}
	}
	if revoke(); canUnmap() {
		t.Error("unmapping is allowed after its revocation")
	}
}
