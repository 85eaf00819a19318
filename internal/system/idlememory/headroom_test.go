package idlememory

import (
	"context"
	"runtime/metrics"
	"testing"
	"testing/synctest"
	"time"
)

var burst []byte

func TestHeadroomFollowsAllocationRate(t *testing.T) {
	t.Setenv("GOGC", "")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go LimitHeadroom(ctx)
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
