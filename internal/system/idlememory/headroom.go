package idlememory

import (
	"context"
	"os"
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
// twice that state. A process that allocates quickly gets Go's default. It does nothing if the
// environment sets GOGC.
func LimitHeadroom(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	percent := minPercent
	defer debug.SetGCPercent(debug.SetGCPercent(percent))
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	tick := time.NewTicker(headroomInterval)
	defer tick.Stop()
	for {
		before := readAllocated()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		metrics.Read(live)
		next := choosePercent(readAllocated()-before, live[0].Value.Uint64())
		if next != percent {
			debug.SetGCPercent(next)
		}
		if next == minPercent && percent > 2*minPercent {
			debug.FreeOSMemory() // a burst has ended
		}
		percent = next
	}
}

func choosePercent(allocated, live uint64) int {
	return int(min(max(100*allocated/max(live, 1), minPercent), maxPercent))
}

// ReleaseStartup releases the garbage and the executable's pages that a process needed to start.
func ReleaseStartup() {
	debug.FreeOSMemory()
	unmapExecutable()
}
