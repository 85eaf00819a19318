// Package gcdefer postpones garbage collection during a burst of allocations, such as the activation
// of a lost node's meetings. The garbage that it allows is limited to a share of the memory.
package gcdefer

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/system/memquota"
)

const (
	// duration covers the resumes of the clients, which are spread over at most 3 s.
	duration = 4 * time.Second
	// percent is GOGC in the meantime. Turning the collector off would wait for a cycle in progress.
	percent = 400

	// busyPercent is GOGC from busyRate requests a second on. It is Go's default.
	busyPercent = 100
	busyRate    = 256

	// garbageShare limits a raised GOGC: garbage may take about one of this many parts of the memory.
	garbageShare = 8
)

var state struct {
	sync.Mutex
	configured int
	raised     int // 0: the configured value applies
	until      time.Time
	following  bool // the next collection calls applyPercent
}

// Begin lets the heap grow for a while, for work that media waits for. Further calls in that time do nothing.
func Begin() { raisePercent(percent) }

// Relax lets the heap grow as by Go's default for a while, because CPU time is scarce. Further calls
// extend the time, since its end costs a collection.
func Relax() { raisePercent(busyPercent) }

func raisePercent(to int) {
	state.Lock()
	defer state.Unlock()
	if state.raised == busyPercent && to == busyPercent {
		state.until = time.Now().Add(duration)
	}
	if state.raised >= to {
		return
	}
	if state.raised == 0 {
		state.configured = readMetric("/gc/gogc:percent")
	}
	state.raised, state.until = to, time.Now().Add(duration)
	applyPercent()
	scheduleRestore(to, duration)
}

// applyPercent raises GOGC as far as the live heap leaves room, and does so again after the next
// collection, because the burst may be a client that fills the heap. The caller holds the lock.
func applyPercent() {
	if state.raised == 0 || state.configured < 0 {
		return
	}
	live := readMetric("/gc/heap/live:bytes") + readMetric("/gc/scan/stack:bytes") // what GOGC multiplies
	affordable := 100 * memquota.Share(garbageShare) / max(live, 1)
	if next := max(state.configured, min(state.raised, affordable)); next != readMetric("/gc/gogc:percent") {
		debug.SetGCPercent(next)
	}
	if state.following {
		return
	}
	state.following = true
	runtime.AddCleanup(new(*byte), func(struct{}) {
		state.Lock()
		defer state.Unlock()
		state.following = false
		applyPercent()
	}, struct{}{})
}

func readMetric(name string) int {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int(sample[0].Value.Uint64())
}

// scheduleRestore keeps no timer for others to reset, because callers may be in different synctest bubbles.
func scheduleRestore(raised int, delay time.Duration) {
	time.AfterFunc(delay, func() {
		state.Lock()
		defer state.Unlock()
		switch left := time.Until(state.until); {
		case state.raised != raised:
		case left > 0:
			scheduleRestore(raised, left)
		default:
			debug.SetGCPercent(state.configured)
			state.raised = 0
		}
	})
}

// Load trades memory for CPU time while requests are frequent. The zero value is ready to use.
type Load struct {
	requests atomic.Int64
	sampled  atomic.Int64 // Unix milliseconds
}

// CountRequest records one request.
func (l *Load) CountRequest() {
	if l.requests.Add(1)%busyRate != 0 {
		return
	}
	if now := time.Now(); now.Sub(time.UnixMilli(l.sampled.Swap(now.UnixMilli()))) < time.Second {
		Relax()
	}
}
