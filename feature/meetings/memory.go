package meetings

import (
	"runtime/debug"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/sfu"
)

// A join leaves ten times more garbage than live data. Once everyone has joined, the heap no longer
// grows enough to trigger a collection, so memory is released explicitly after a quiet period. That
// takes a few milliseconds, and more with a larger heap. TURN allocations count too, with less weight.
const (
	allocationsPerJoin = 64 // allocations that leave as much garbage as one join
	releaseDelay       = 400 * time.Millisecond
	releaseDutyCycle   = 50 // releasing takes at most 1/releaseDutyCycle of the time
)

// memoryReleaser forwards SFU events, and returns memory to the OS after joins and allocations.
type memoryReleaser struct {
	sfu.Observer
	release func()

	mu        sync.Mutex
	garbage   int // since the last release, in allocations
	timer     *time.Timer
	notBefore time.Time
}

func newMemoryReleaser(next sfu.Observer) *memoryReleaser {
	return &memoryReleaser{Observer: next, release: debug.FreeOSMemory}
}

// Event implements sfu.Observer.
func (t *memoryReleaser) Event(e sfu.Event) {
	if e.Type == sfu.EventState && e.State == sfu.StateConnected {
		t.addGarbage(allocationsPerJoin)
	}
	t.Observer.Event(e)
}

func (t *memoryReleaser) allocated() { t.addGarbage(1) }

func (t *memoryReleaser) addGarbage(amount int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	wait := max(releaseDelay, time.Until(t.notBefore))
	switch t.garbage += amount; {
	case t.garbage < allocationsPerJoin:
	case t.timer == nil:
		t.timer = time.AfterFunc(wait, t.releaseNow)
	default:
		t.timer.Reset(wait)
	}
}

func (t *memoryReleaser) releaseNow() {
	t.mu.Lock()
	t.garbage = 0
	t.mu.Unlock()
	began := time.Now()
	t.release()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.notBefore = began.Add(releaseDutyCycle * time.Since(began))
}

// stop cancels a pending release.
func (t *memoryReleaser) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
}
