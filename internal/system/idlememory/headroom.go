package idlememory

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	headroomInterval       = 2 * time.Second
	minPercent, maxPercent = 10, 100
)

// LimitHeadroom sets GOGC to what the process allocates in two seconds, until the context ends. It
// suits a process with much long-lived state and little garbage, whose heap would otherwise grow to
// twice that state. A process that allocates quickly gets Go's default from its next collection on,
// and returns the memory when the burst has ended. It does nothing if the environment sets GOGC.
func LimitHeadroom(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	collected := make(chan struct{}, 1)
	notifyCollections(ctx, collected)
	followAllocationRate(ctx, collected)
}

// notifyCollections signals after each garbage collection, until the context ends.
func notifyCollections(ctx context.Context, collected chan<- struct{}) {
	runtime.AddCleanup(new(*byte), func(struct{}) {
		if ctx.Err() != nil {
			return
		}
		notifyCollections(ctx, collected)
		select {
		case collected <- struct{}{}:
		default:
		}
	}, struct{}{})
}

// followAllocationRate raises GOGC after a collection, and lowers it only at the end of an interval.
func followAllocationRate(ctx context.Context, collected <-chan struct{}) {
	percent, peak := minPercent, minPercent // peak is the highest since the last release
	defer debug.SetGCPercent(debug.SetGCPercent(percent))
	setPercent := func(next int) {
		if next != percent {
			debug.SetGCPercent(next)
		}
		percent, peak = next, max(peak, next)
	}
	tick := time.NewTicker(headroomInterval)
	defer tick.Stop()
	interval, cycle := startMeter(), startMeter()
	for {
		select {
		case <-collected:
			setPercent(max(percent, cycle.takePercent()))
		case <-tick.C:
			if setPercent(interval.takePercent()); percent == minPercent && peak > 2*minPercent {
				debug.FreeOSMemory() // a burst has ended
				lastRelease.Store(readAllocated())
				peak = minPercent
			}
		case <-ctx.Done():
			return
		}
	}
}

// meter measures the rate of allocation.
type meter struct {
	since     time.Time
	allocated uint64
}

func startMeter() meter { return meter{time.Now(), readAllocated()} }

// takePercent returns the GOGC that suits the rate so far, and restarts the meter.
func (m *meter) takePercent() int {
	before := *m
	*m = startMeter()
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	intervals := float64(max(m.since.Sub(before.since), time.Millisecond)) / float64(headroomInterval)
	return choosePercent(uint64(float64(m.allocated-before.allocated)/intervals), live[0].Value.Uint64())
}

func choosePercent(allocated, live uint64) int {
	return int(min(max(100*allocated/max(live, 1), minPercent), maxPercent))
}

// ReleaseStartup releases the garbage and the executable's pages that a process needed to start.
func ReleaseStartup() {
	debug.FreeOSMemory()
	unmapExecutable()
}
