package idlememory

import (
	"context"
	"runtime"
	"runtime/metrics"
	"testing"
	"testing/synctest"
	"time"
)

var burst []byte

func TestHeadroomFollowsAllocationRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go followAllocationRate(ctx, nil)
		expectPercent := func(want uint64) {
			t.Helper()
			<-time.After(headroomInterval)
			synctest.Wait()
			sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			if metrics.Read(sample); sample[0].Value.Uint64() != want {
				t.Errorf("GOGC is %d, want %d", sample[0].Value.Uint64(), want)
			}
		}
		synctest.Wait()
		for range 8 {
			burst = make([]byte, 8<<20)
		}
		burst[0] = 1
		expectPercent(maxPercent)
		expectPercent(minPercent)
	})
}

func TestCollectionRaisesHeadroomWithinAnInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		collected := make(chan struct{})
		go followAllocationRate(t.Context(), collected)
		synctest.Wait()
		burst = make([]byte, 8<<20)
		for _, when := range []string{"in a burst", "in a pause of the burst"} {
			<-time.After(headroomInterval / 100)
			collected <- struct{}{}
			synctest.Wait()
			sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
			if metrics.Read(sample); sample[0].Value.Uint64() < maxPercent {
				t.Errorf("GOGC is %d %s", sample[0].Value.Uint64(), when)
			}
		}
	})
}

func TestCollectionsAreNotifiedRepeatedly(t *testing.T) {
	collected := make(chan struct{}, 1)
	notifyCollections(t.Context(), collected)
	for range 3 {
		runtime.GC()
		select {
		case <-collected:
		case <-time.After(time.Minute):
			t.Fatal("no signal after a collection")
		}
	}
}

func TestOnlyAGrowingHeapGetsMoreHeadroom(t *testing.T) {
	for _, c := range []struct {
		before, live uint64
		want         int
	}{{8, 8, maxPercent}, {8, 9, maxPercent}, {4, 8, growthPercent}, {16, 32, 200}, {64, 128, maxPercent}} {
		if got := chooseLimit(c.before<<20, c.live<<20); got != c.want {
			t.Errorf("from %d to %d MB: GOGC may be %d, want %d", c.before, c.live, got, c.want)
		}
	}
}
