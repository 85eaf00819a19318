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
	// While the live heap grows, the headroom may be growthPercent of it, as far as that is within growthHeadroom.
	growthPercent, growthHeadroom = 400, 64 << 20
)

// LimitHeadroom sets GOGC to what the process allocates in two seconds, until the context ends. It
// suits a process with much long-lived state and little garbage, whose heap would otherwise grow to
// twice that state. A process that allocates quickly gets Go's default from its next collection on,
// or more while it builds up state, and returns the memory when the burst has ended. It does nothing if the environment sets GOGC.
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

// followAllocationRate raises GOGC after a collection. A lower rate counts only at the end of an interval.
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
	live, limit := readLive(), maxPercent
	for {
		select {
		case <-collected:
			before := live
			live = readLive()
			limit = chooseLimit(before, live)
			setPercent(min(max(percent, cycle.takePercent()), limit))
		case <-tick.C:
			if setPercent(min(interval.takePercent(), limit)); percent == minPercent && peak > 2*minPercent {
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
	intervals := float64(max(m.since.Sub(before.since), time.Millisecond)) / float64(headroomInterval)
	return choosePercent(uint64(float64(m.allocated-before.allocated)/intervals), readLive())
}

func choosePercent(allocated, live uint64) int {
	return int(min(max(100*allocated/max(live, 1), minPercent), growthPercent))
}

// chooseLimit returns the highest GOGC after a collection. Each collection marks all that has been built up so
// far, so they are worth spacing out while the live heap grows. Garbage alone, as from a flood, gets no more room.
func chooseLimit(liveBefore, live uint64) int {
	if live <= liveBefore+liveBefore/4 {
		return maxPercent
	}
	return max(choosePercent(growthHeadroom, live), maxPercent)
}

func readLive() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// ReleaseStartup releases the garbage and the executable's pages that a process needed to start.
func ReleaseStartup() {
	debug.FreeOSMemory()
	unmapExecutable()
}
