package idlememory

import (
	"runtime"
	"runtime/debug"
	"sync/atomic"
)

// eagerPercent is GOGC during CollectEagerly.
const eagerPercent = 10

var eager atomic.Bool

// CollectEagerly collects garbage frequently until restore is called. Use it while a process builds
// its long-lived state: Go does not compact its heap, so objects that are allocated among garbage pin
// mostly empty pages. A call that overlaps another does nothing.
func CollectEagerly() (restore func()) {
	if eager.Swap(true) {
		return func() {}
	}
	previous := debug.SetGCPercent(eagerPercent)
	// The pooled buffers of migrations would inflate the heap target, and survive one collection.
	runtime.GC()
	runtime.GC()
	return func() {
		debug.SetGCPercent(previous)
		eager.Store(false)
	}
}
