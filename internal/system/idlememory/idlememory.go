// Package idlememory returns memory to the operating system when a process falls idle.
//
// The Go runtime collects only as the heap grows, or every two minutes, and releases pages slowly.
// Without help, a process keeps the garbage of its start or of its last burst of work, and every page
// of the executable that it has ever touched. Run [Watch] for the former, and also call
// [AllowUnmapping] for the latter.
package idlememory

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"
)

const (
	firstInterval = time.Second
	maxInterval   = 30 * time.Second
	// minGarbage is the allocation since the last release that makes another one worthwhile.
	minGarbage = 4 << 20
	// minGarbageWithoutMedia replaces it when a collection cannot delay any packet.
	minGarbageWithoutMedia = 512 << 10
	// idleRate is the allocation per second below which a process is idle.
	idleRate = 128 << 10
)

// mediaCheck is the argument of AllowUnmapping, or nil while unmapping is not allowed.
var mediaCheck atomic.Pointer[func() bool]

// lastRelease is how many bytes had been allocated when LimitHeadroom last released memory.
var lastRelease atomic.Uint64

// AllowUnmapping lets Watch also unmap the clean pages of the executable, until revoke is called.
// They stay in the page cache, and their next use costs a page fault. Forwarding allocates nothing
// and so looks idle: hasMedia must report it, and is nil in a process that never carries media.
func AllowUnmapping(hasMedia func() bool) (revoke func()) {
	mediaCheck.Store(&hasMedia)
	return func() { mediaCheck.CompareAndSwap(&hasMedia, nil) }
}

func canUnmap() bool {
	hasMedia := mediaCheck.Load()
	return hasMedia != nil && (*hasMedia == nil || !(*hasMedia)())
}

// Watch releases free memory each time that the process is idle after work.
// It runs for the life of the process.
func Watch() {
	var d detector
	for interval := firstInterval; ; interval = min(interval+firstInterval, maxInterval) {
		time.Sleep(interval)
		d.released = max(d.released, lastRelease.Load())
		switch d.observe(readAllocated(), interval, canUnmap()) {
		case releaseHeap:
			debug.FreeOSMemory()
		case releaseAll:
			runtime.GC() // the contents of a sync.Pool survive one collection
			debug.FreeOSMemory()
			if canUnmap() {
				unmapExecutable()
			}
		}
	}
}

type action int

const (
	releaseNothing action = iota
	releaseHeap
	releaseAll // the heap, its pools and the executable's pages
)

// detector recognizes the end of a burst of allocations, and the end of media.
type detector struct {
	previous, released uint64 // bytes allocated until the last observation and the last release
	unmapped           bool   // and no media was observed since
}

// observe takes the bytes allocated since the start, and returns what to release.
func (d *detector) observe(allocated uint64, elapsed time.Duration, mayUnmap bool) action {
	idle := float64(allocated-d.previous) < idleRate*elapsed.Seconds()
	d.previous, d.unmapped = allocated, d.unmapped && mayUnmap
	switch garbage := allocated - d.released; {
	case idle && mayUnmap && (!d.unmapped || garbage >= minGarbageWithoutMedia):
		d.released, d.unmapped = allocated, true
		return releaseAll
	case idle && garbage >= minGarbage:
		d.released = allocated
		return releaseHeap
	}
	return releaseNothing
}

func readAllocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
