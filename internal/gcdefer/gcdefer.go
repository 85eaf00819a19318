// Package gcdefer postpones garbage collection during a burst of allocations that media waits for,
// such as the activation of a lost node's meetings.
package gcdefer

import (
	"runtime/debug"
	"sync/atomic"
	"time"
)

const (
	// duration covers the resumes of the clients, which are spread over at most 3 s.
	duration = 4 * time.Second
	// percent is GOGC in the meantime. Turning the collector off would wait for a cycle in progress.
	percent = 400
)

var active atomic.Bool

// Begin lets the heap grow for a while. Further calls in that time do nothing. GOMEMLIMIT still applies.
func Begin() {
	if active.Swap(true) {
		return
	}
	previous := debug.SetGCPercent(percent)
	if previous < 0 || previous > percent {
		debug.SetGCPercent(previous)
	}
	time.AfterFunc(duration, func() {
		debug.SetGCPercent(previous)
		active.Store(false)
	})
}
