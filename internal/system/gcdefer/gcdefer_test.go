package gcdefer

import (
	"runtime"
	"runtime/debug"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/system/memquota"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func init() { debug.SetMemoryLimit(memquota.MinBytes) }

func TestSettingIsRestored(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	synctest.Test(t, func(t *testing.T) {
		for configured, during := range map[int]int{25: percent, 1000: 1000, -1: -1} {
			debug.SetGCPercent(configured)
			Begin()
			Begin()
			if got := debug.SetGCPercent(during); got != during {
				t.Errorf("GOGC=%d became %d", configured, got)
			}
			time.Sleep(2 * duration)
			if got := debug.SetGCPercent(configured); got != configured {
				t.Errorf("GOGC=%d was restored as %d", configured, got)
			}
		}
	})
}

func TestLoadYieldsToBegin(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	synctest.Test(t, func(t *testing.T) {
		var load Load
		expectAfter := func(requests int, interval time.Duration, want int) {
			t.Helper()
			for range requests {
				<-time.After(interval)
				load.CountRequest()
			}
			if got := debug.SetGCPercent(want); got != want {
				t.Errorf("GOGC is %d, want %d", got, want)
			}
		}
		expectAfter(1000, 10*time.Millisecond, 25)
		expectAfter(3000, time.Millisecond, busyPercent)
		Begin()
		expectAfter(3000, time.Millisecond, percent)
		expectAfter(1, duration, 25)
	})
}

func TestRelaxLastsFromItsLastCall(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	synctest.Test(t, func(t *testing.T) {
		Relax()
		time.Sleep(duration * 2 / 3)
		Relax()
		for _, want := range []int{busyPercent, 25} {
			time.Sleep(duration * 2 / 3)
			if got := debug.SetGCPercent(want); got != want {
				t.Errorf("GOGC is %d, want %d", got, want)
			}
		}
	})
}

// A client may fill the heap after the burst has begun, and keep the burst going.
func TestGarbageTakesOnlyItsShare(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(25))
	awaitPercent := func(least, most int) {
		t.Helper()
		must.WaitFor(t, "GOGC to follow the live heap", func() bool {
			Relax()
			runtime.GC()
			got := readMetric("/gc/gogc:percent")
			return least <= got && got <= most
		})
	}
	awaitPercent(busyPercent, busyPercent)
	held := make([]byte, 2*memquota.Share(garbageShare))
	awaitPercent(45, 50)
	more := make([]byte, 3*memquota.Share(garbageShare))
	awaitPercent(25, 25)
	runtime.KeepAlive(held)
	runtime.KeepAlive(more)
	awaitPercent(busyPercent, busyPercent)
	must.WaitFor(t, "the configured GOGC", func() bool { return readMetric("/gc/gogc:percent") == 25 })
}
